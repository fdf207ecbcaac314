# The lab's inventory is what `holdfast-deploy init` writes, plus group_vars/all/containers.yml. bin/lab generates it in
# .lab/deployment, with its vault and CA. This plugin loads it from there.
plugin: holdfast_lab
