# Production defaults for the hosts in the group holdfast, where `holdfast-deploy init` puts all of them.
app_log_level: WARNING
# The checklist warns of what is not set up or not due yet, such as alert receivers, and does not fail for it.
verify_strict: false
# Runbooks look as clients do, and need not wait for the domain to be delegated.
drill_resolvers: "{{ lookup('topology', 'name_servers', domain=public_domain) | map(attribute='address') | list }}"
