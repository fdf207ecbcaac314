# Refills an empty registry, after its host was replaced, from a host that has the recorded image. The digest stays the
# same, so no host needs a redeployment.
- name: Find a host that has the image
  ansible.builtin.command: docker image inspect --format {% raw %}{{.Id}}{% endraw %} {{ images_locked[image.name] }}
  delegate_to: "{{ item }}"
  loop: "{{ images_holders }}"
  loop_control:
    break_when: __images_holder.rc == 0
  register: __images_holder
  changed_when: false
  failed_when: __images_holder.rc not in [0, 1]

# Leave the tag on that host: removing it would make Docker forget the digest too.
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
