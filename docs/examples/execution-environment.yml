# An execution environment for AWX. Build it with ansible-builder, as docs/runners.md describes.
version: 3
images:
  base_image:
    name: fedora:44
dependencies:
  python_interpreter:
    package_system: python3.15
    python_path: /usr/bin/python3.15
  # These two run only the job's playbook. Holdfast has a virtual environment with its own pinned Ansible.
  ansible_core:
    package_pip: ansible-core
  ansible_runner:
    package_pip: ansible-runner
  system:
    - git-core
    - openssh-clients
    - openssl
additional_build_files:
  - src: holdfast_deploy-*.whl
    dest: wheels
additional_build_steps:
  append_final:
    - COPY _build/wheels /opt/wheels
    - RUN $PYCMD -m venv /opt/holdfast && /opt/holdfast/bin/pip install --no-cache-dir /opt/wheels/*.whl
    - RUN ln -s /opt/holdfast/bin/holdfast-deploy /usr/local/bin/ && holdfast-deploy --version
