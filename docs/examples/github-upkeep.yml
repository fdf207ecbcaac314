# A GitHub Actions workflow for a repository with the inventory in prod/. Save it as .github/workflows/upkeep.yml.
# Secrets: VAULT_PASSWORD and SSH_KEY. Variable: HOLDFAST, what pip installs, pinned to the deployed version
# (git+https://...@COMMIT).
name: Upkeep
"on":
  schedule:
    - cron: 0 10 * * 2
  workflow_dispatch: {}
concurrency: upkeep
permissions:
  contents: write
jobs:
  upkeep:
    runs-on: self-hosted  # its address must be in firewall_admin_networks
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # for the check for stale checkouts

      - name: Install Holdfast
        env:
          HOLDFAST: ${{ vars.HOLDFAST }}
        run: |
          python3 -m venv "$RUNNER_TEMP/holdfast"
          "$RUNNER_TEMP/holdfast/bin/pip" install "$HOLDFAST"

      - name: Run upkeep
        env:
          VAULT_PASSWORD: ${{ secrets.VAULT_PASSWORD }}
          SSH_KEY: ${{ secrets.SSH_KEY }}
        run: |
          export ANSIBLE_VAULT_PASSWORD_FILE="$RUNNER_TEMP/password" HOLDFAST_SSH_KEY="$RUNNER_TEMP/key"
          (umask 077; printenv VAULT_PASSWORD > "$ANSIBLE_VAULT_PASSWORD_FILE"; printenv SSH_KEY > "$HOLDFAST_SSH_KEY")
          exec "$RUNNER_TEMP/holdfast/bin/holdfast-deploy" upkeep -i prod

      - name: Commit the lock files
        if: always()  # they record rollbacks too
        run: |
          git config user.name upkeep
          git config user.email upkeep@example.net
          git add --all prod
          git diff --cached --quiet || git commit -m Upkeep
          git pull --rebase
          git push
