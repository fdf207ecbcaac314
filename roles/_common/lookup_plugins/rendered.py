"""ansible.builtin.template without its deep copy of all variables, which takes longer than most templates do."""

from typing import Any

from ansible.plugins.loader import lookup_loader
from ansible.plugins.lookup import LookupBase

#: The variables that tell the builtin lookup where to find a template.
LOCATION = ("ansible_search_path", "role_path")


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **options: Any) -> list[Any]:
        builtin = lookup_loader.get("ansible.builtin.template", loader=self._loader, templar=self._templar)
        location = {name: variables[name] for name in LOCATION if name in variables}
        return list(builtin.run(terms, location, template_vars=dict(variables)))
