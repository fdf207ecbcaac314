# Records which checkout deployed to the host. Call before the first change to a host, and again after writing an
# inventory file.
- name: Check the checkout
  ansible.builtin.include_tasks: checkout.yml
  when: ansible_play_hosts | map('extract', hostvars) | selectattr('__evidence_stale', 'undefined') | list | length > 0

- name: Record the deployed checkout
  deployed_checkout:
    path: "{{ __evidence_checkout_file }}"
    checkout: "{{ lookup('checkout', inventory_dir) }}"
    tokens: "{{ app_api_tokens | default([]) | map(attribute='sha256') if __evidence_applies_inventory else [] }}"
    # A playbook takes its lock after preflight, which lasts long enough for a whole run of playbooks/tokens.yml.
    checked: "{{ omit if evidence_current_run else __evidence_deployed.record }}"
  when: __evidence_stale == '' or __evidence_needs_current
