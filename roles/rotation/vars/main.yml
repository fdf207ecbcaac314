# The Redis users whose password was rotated, each with the old one and the new one.
__rotation_users: "{{ rotation_store_result | rotated_users }}"
