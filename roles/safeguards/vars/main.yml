__safeguards_nodes: "{{ safeguards_zone.nodes | default([]) | map(attribute='name') }}"
__safeguards_all_hosts: "{{ ansible_play_hosts | map('extract', hostvars, ['__safeguards_found', 'deployed']) }}"
__safeguards_accepted: "{{ accept_changes | default('') | accepts_change('health') }}"
