__acme_request_file: "{{ acme_key_file | splitext | first }}.csr"
