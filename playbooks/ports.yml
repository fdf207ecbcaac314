# Prints the inbound rules that your provider's security groups must allow: the same as the hosts' own firewalls.
# Contacts no host.
#   holdfast-deploy ports -i INVENTORY
- name: Print the inbound rules
  hosts: localhost
  gather_facts: false
  tags: always
  tasks:
    - name: Print the rules of each host
      print_text:
        text: "{{ lookup('topology', 'inbound_rules') | join('\n') }}"
