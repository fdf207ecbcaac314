# The rules in holdfast.rules, without its comments.
__audit_rules_wanted: >-
  {{ lookup('ansible.builtin.file', role_path ~ '/files/holdfast.rules').splitlines() | select('match', '-a ') | list }}
