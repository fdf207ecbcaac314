# The collections the roles use. `pip install -r requirements.txt` installs them too (in the `ansible` package), so
# Galaxy is optional. A test checks that its versions are in the ranges below.
collections:
  - name: community.crypto
    version: ">=3.5.1,<=3.6.0"
  - name: community.docker
    version: ">=5.4.0,<=5.4.1"
