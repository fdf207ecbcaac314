---
- name: Prepare Docker
  ansible.builtin.import_playbook: ../shared/docker.yml

- name: Prepare ports to filter
  hosts: instance
  gather_facts: false
  become: true
  tasks:
    - name: Start an echo server with published ports
      ansible.builtin.command:
        cmd: >-
          docker run --detach --init --name echo --restart always -p 5001:5001 -p 6379:5001 -p 8000:5001
          -p 127.0.0.1:5002:5001 {{ instance_base_image }} perl -MIO::Socket::INET -e '$server =
          IO::Socket::INET->new(LocalPort => 5001, Listen => 16); while ($client = $server->accept) { next if fork;
          print $client $_ while <$client>; exit }'
      changed_when: true
