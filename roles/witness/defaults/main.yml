witness_port: 6379
witness_data_directory: /srv/holdfast/witness
witness_service_password_previous: ""
witness_operator_password_previous: ""
