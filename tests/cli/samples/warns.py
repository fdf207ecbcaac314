#!/usr/bin/python
"""An Ansible module that warns, for test_playbook_warnings.py."""

from ansible.module_utils.basic import AnsibleModule

module = AnsibleModule({"text": {}})
module.warn(module.params["text"])
module.exit_json()
