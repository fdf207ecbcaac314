# By host: the current version from look.yml, and the target version from plan.yml.
__versions_hosts: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__versions_here'))) }}
__versions_all_wanted: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__versions_wanted'))) }}

__versions_lines: >-
  {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'versions_outdated_images')))
     | rollout_summary(versions_source, versions_target, versions_known) }}

# versions.lock.yml has the form of an inventory without hosts, so that older releases ignore it.
__versions_header: >
  # Version history with rollbacks, newest first.
  Written by runbooks/deploy.yml, roll_back.yml and playbooks/zones.yml. Commit it.
__versions_text: >-
  {{ __versions_header ~ {'versions': {'vars': __versions_format | combine({'known': __versions_now})}}
  | to_nice_yaml(indent=2, sort_keys=false) }}
# Omit data_format when it is 1, so that an upgrade does not change versions.lock.yml.
__versions_format: "{{ {'data_format': versions_data_format | int} if versions_data_format | int > 1 else {} }}"

# The reason for a rollback: the operator's, else the regression that the probe measured.
__versions_reason: >-
  {{ versions_why or (lookup('ansible.builtin.file', versions_judged_file, errors='ignore') | default('{}', true)
  | from_json).worse | default([]) | join('. ')
     or 'it failed to start on a host' }}
