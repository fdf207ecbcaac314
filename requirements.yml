# The collections the roles use. `pip install -r requirements.txt` installs them too (in the `ansible` package), so Galaxy is optional.
# The version depends on the Python; a test checks that it is in this range.
collections:
  - name: community.crypto
    version: ">=3.0.5,<=3.5.1"
  - name: community.docker
    version: ">=4.8.5,<=5.4.0"
