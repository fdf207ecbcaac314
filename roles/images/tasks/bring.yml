# The registry is empty, as its host was replaced, and another host has the recorded image: it comes from there, under the same digest. No host has to change.
- name: Find a host that has the image
  ansible.builtin.command: docker image inspect --format {% raw %}{{.Id}}{% endraw %} {{ images_locked[image.name] }}
  delegate_to: "{{ item }}"
  loop: "{{ images_holders }}"
  loop_control:
    break_when: __images_holder.rc == 0
  register: __images_holder
  changed_when: false
  failed_when: __images_holder.rc not in [0, 1]

# The name stays on that host: with it Docker would forget the digest, too.
- name: Push the image from that host
  ansible.builtin.shell:
    cmd: |
      set -eu
      docker tag {{ images_locked[image.name] | quote }} {{ __images_tag | quote }}
      docker push --quiet {{ __images_tag | quote }}
  vars:
    __images_tag: "{{ images_registry_address }}/holdfast/{{ image.name }}:{{ __images_hashes[image.name][:12] }}"
  delegate_to: "{{ item }}"
  loop: "{{ __images_holder.results | selectattr('rc', 'eq', 0) | map(attribute='item') | list }}"
  changed_when: true
