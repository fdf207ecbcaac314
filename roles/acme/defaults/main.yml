acme_directory_url: ""
acme_accepts_terms: false
acme_contact_email: ""
acme_orders_here: false
