- name: Pull the image
  host_image:
    name: "{{ redis_node_image }}"
