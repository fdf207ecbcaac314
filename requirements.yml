# The collections the roles use. `pip install -r requirements.txt` installs them too (in the `ansible` package), so
# Galaxy is optional. Which version pip installs depends on the Python version; a test checks that it is in the range
# below.
collections:
  - name: community.crypto
    version: ">=3.0.5,<=3.5.1"
  - name: community.docker
    version: ">=4.8.5,<=5.4.0"
