__docker_engine_wanted_packages: >-
  {{ ['docker.io', 'docker-cli', 'docker-compose', 'iptables']
  + (['docker-buildx'] if docker_engine_builds_images | bool else []) }}
# The network settings for daemon.json.
__docker_engine_networks: >-
  {{ docker_engine_address_pools | docker_network_settings(docker_engine_bip, docker_engine_mtu | int) }}
__docker_engine_configured: "{{ __docker_engine_found.stdout | default('{}', true) | from_json }}"
__docker_engine_wanted: >-
  {{ __docker_engine_configured | combine(lookup('rendered', 'daemon.json.j2') | from_json)
  | combine(__docker_engine_networks) }}
__docker_engine_replaced: >-
  {{ __docker_engine_configured | dict2items | rejectattr('key', 'in', ['live-restore']) | list
     | difference(__docker_engine_wanted | dict2items) | items2dict }}
