- name: Install the registry's packages
  host_packages:
    name: [docker-registry, apache2-utils]
  register: __registry_packages
