witness_port: 6379
witness_data_directory: /srv/holdfast/witness
