# The inverse of drain.yml. Uses the host's own Compose files, and so applies no pending edit of the inventory.
- name: Start the nodes, then the app instances, then the edge
  ansible.builtin.shell:
    cmd: |
      set -euo pipefail
      docker compose config --services | grep -Ex {{ item | quote }} |
        xargs docker compose up --detach --no-deps --no-recreate --pull=never --wait \
          --wait-timeout={{ upkeep_boot_seconds | int }}
    chdir: /opt/holdfast
    executable: /bin/bash
  loop: ["{{ upkeep_nodes | join('|') }}", "app_.*|failover", edge]
  changed_when: true
