# host:port of the registry on the operations host, as used in image names. The host part must be in that host's
# certificate (its inventory name or an address). Changing it renames the images, so run `holdfast-deploy site` on all
# hosts afterwards.
registry_address: "ops1.example.net:{{ registry_port }}"
