# Production defaults for the hosts in the group holdfast, where `holdfast-deploy init` puts all of them.
app_log_level: WARNING
# The checklist only warns about items that are not set up or not due yet, such as alert receivers.
verify_strict: false
# Runbooks query the name servers directly, so their client checks work before the domain is delegated.
drill_resolvers: "{{ lookup('topology', 'name_servers', domain=public_domain) | map(attribute='address') | list }}"
