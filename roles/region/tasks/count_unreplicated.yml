- name: Record how many unreplicated writes were found and recovered
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        facts:
          unreplicated_writes: >-
            {{ __region_compared.stdout | default('') | region_unreplicated(drill_replay_result.stdout | default('')) }}
  run_once: true
  when: not ansible_check_mode
