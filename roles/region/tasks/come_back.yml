# A region that was closed, lost or cut off can be reached again and runs, closed to clients; what only it holds is exported.
- name: Write the serving region's epoch into the guards, before anybody reaches them
  ansible.builtin.import_tasks: fence.yml
  vars: {__region_fence_seconds: 120}  # the other region serves, and a host that has just started is busy

- name: Start the region, which stays closed
  ansible.builtin.import_tasks: start.yml

- name: Write down what only this region holds
  ansible.builtin.import_tasks: export.yml

- name: Write back what nothing has touched since, if the operator said so
  ansible.builtin.include_role: {name: drill, tasks_from: replay}
  when: region_replay == 'safe'
