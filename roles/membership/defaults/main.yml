membership_regions: "{{ regions }}"
membership_gone: "{{ [gone | default([])] | flatten | map('split', ',') | flatten }}"
