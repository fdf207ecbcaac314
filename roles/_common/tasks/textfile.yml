# Import this before installing a script that uses the module, because a timer may start the script at any time.
- name: Install the module that writes metric files
  ansible.builtin.copy:
    src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
    dest: /usr/local/lib/holdfast/holdfast_textfile.py
    owner: root
    group: root
    mode: "0644"
