# From now on the host refuses older images, and role app starts its instances on format 2.
- name: Record format 2 on the host
  data_format_host:
    at_least: 2
