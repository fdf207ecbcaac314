__safeguards_nodes: "{{ safeguards_zone.nodes | default([]) | map(attribute='name') }}"
__safeguards_all_hosts: "{{ ansible_play_hosts | map('extract', hostvars, ['__safeguards_found', 'deployed']) }}"
__safeguards_accepted: "{{ accept_changes | default('') | accepts_change('health') }}"
# For verify.yml: the checks and connections that passed before the step, and no longer do.
__safeguards_broken: >-
  {{ safeguards_regressions
     + ([] if __safeguards_accepted
        else __safeguards_applied.connections | difference(safeguards_connections) | sort) }}
