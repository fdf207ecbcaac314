# The Redis users whose password was rotated, each with the old one and the new one.
__rotation_users: >-
  {%- set users = [] -%}
  {%- for user in ['service', 'operator', 'replica'] -%}
  {%- set name = 'redis_node_' ~ user ~ '_password' -%}
  {%- if name in rotation_store_result.retired -%}
  {%- set _ = users.append({'name': user, 'old': rotation_store_result.retired[name], 'new': rotation_store_result.given[name]}) -%}
  {%- endif -%}
  {%- endfor -%}
  {{ users }}
