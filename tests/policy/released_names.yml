# The names released in f06a5c5, 78c018f, 76714929 (0.2.0), f1c6e9dd (0.3.0), 5821e37e (0.4.0) and 0.5.0. Never remove
# one: to rename something, keep the old name as an alias. At a release, add the new names from the output of
# `PYTHONPATH=app/src:cli:client/src:lib python tests/support/public_names.py`. Leave out its false matches among events
# and metrics, playbooks that start with `_`, and the role variables and derived values under `inventory`.
alerts: >-
  AcmeOrderFails AlertmanagerClusterSplit BackupMissing BackupTooOld BackupsNotTended BreakerFlaps
  CertificateAuthorityEnds CertificateEnds CertificateEndsThisWeek CertificateRenewalFails CertificateSupplyLow
  CircuitBreakerOpen ClientsUseClosedRegion ConnectionFailures DiskFills DiskNearlyFull DrillOverdue EdgeDown
  EdgeNearlyFull EntriesOfTheFuture ErrorBudgetBurns FailedOver FailoverNotArmed FailoverRefused HighErrorRate
  HighStaleness HostClockNotKept HostDown HostDrift HostDriftCritical ImageUpdatesPending JobMissing LeaseExpired
  LogBlocked LogForwardingFails LogsNotArriving MonitoringBroken NameServerDown NameServersDisagree NoRegionServes
  NoStandby NodeClockWrong NodeDamaged NodeDiskWriteFailed NodeDown NodeDownForADay NodeMemoryCritical
  NodeMemoryNearlyFull NodeNotVerified NodeNotVoting OtherDiskNearlyFull PublicNamesGone QuorumAtRisk QuorumLost
  RebootPending RegionNotSettled RegionUnseen RestoreNotVerified ServiceDown SlowRequests StandbyBehind TargetDown
  TokensOutdated TwoRegionsAtOneEpoch TwoRegionsServe TwoValuesOneVersion UnitFailed UpkeepOverdue Watchdog ZoneNotReady
  ZoneSlow
bin: control drills holdfast-deploy lab quickstart test vault-password
bin/drills: --count --json --keys --writes-per-second
bin/lab: --version create delay down drill reset ssh status up
bin/lab delay: --regions --zones
bin/lab down: --any
bin/lab drill: --automatic --zone
bin/lab reset: --witness
bin/lab status: --json
bin/lab up: --witness
client Client: >-
  Client __enter__ __init__ __init__.1.edges __init__.2.token __init__.3.ca_file __init__.4.timeout close delete
  delete.1.key delete.idempotent delete.if_version get get.1.key list list.1.prefix list.values lock lock.1.key
  lock.2.ttl lock.3.wait lock.poll page page.1.prefix page.2.after page.values put put.1.key put.2.value put.idempotent
  put.if_absent put.if_version put.ttl session session.1.token session_token update update.1.key update.2.change
  update.ttl watch watch.1.key watch.2.wait
client ConditionFailed: ConditionFailed HoldfastError
client Entry: Entry __init__ __init__.1.key __init__.2.value __init__.3.version __init__.4.expires __init__.5.stale
  __init__.6.read_your_writes expires read_your_writes stale
client HoldfastError: HoldfastError __init__ __init__.1.message __init__.2.code __init__.3.reason code reason
client Lock: >-
  Lock __enter__ __init__ __init__.1.client __init__.2.key __init__.3.ttl __init__.4.wait __init__.poll acquire key
  release remaining renew token ttl
client LockBusy: HoldfastError LockBusy LockTimeout
client LockLost: HoldfastError LockLost
client LockTimeout: HoldfastError LockTimeout
client OutcomeUnknown: HoldfastError OutcomeUnknown
client RateLimited: HoldfastError RateLimited Unavailable limits retry_after
client Refused: HoldfastError Refused
client Unavailable: HoldfastError Unavailable
error codes: >-
  bad_key=400 bad_request=400 bad_value=400 conflict=409 fenced=503 forbidden=403 internal=500 locked=423
  method_not_allowed=405 no_quorum=503 not_found=404 not_supported=400 not_text=406 outcome_unknown=504
  precondition_failed=412 rate_limited=429 too_large=413 unauthorized=401 unavailable=503
events: >-
  ACCEPT_FAILED AP_ABORTED AP_COMMIT AP_OUTCOME_UNKNOWN ARCHIVE_BEHIND AUTHENTICATION_FAILURE AUTHORIZATION_FAILURE
  BACKUP_BESIDE BACKUP_CHECKED BACKUP_COLLECTED BACKUP_COMPARED BACKUP_COPIED BACKUP_DAMAGED BACKUP_DIFFERS BACKUP_DOUBT
  BACKUP_EXTRACTED BACKUP_FAILED BACKUP_KEY BACKUP_LET_GO BACKUP_LINE_BEGAN BACKUP_MARKED BACKUP_NEWEST
  BACKUP_NOT_WATCHED BACKUP_PLAN BACKUP_PRUNED BACKUP_REFUSED BACKUP_RESTORED BACKUP_SET BACKUP_SPAN BACKUP_VERIFIED
  BACKUP_WATCHING BACKUP_WATCH_TROUBLE BAD_REQUEST BREAKER_BOARD_ERROR BREAKER_CHANGE BREAKER_FORCED BREAKER_RELEASED
  CLIENT_GONE CLOCK_BAD CLOCK_GOOD CLOCK_WATCH_ERROR COLLECTOR_AWAY COLLECTOR_BACK CP_ABORTED CP_COMMIT
  CP_OUTCOME_UNKNOWN DB_CONNECTED DB_CONNECT_FAILURE DIVERGENCE_CHECK_PUT_OFF DIVERGENCE_DIGEST DIVERGENCE_ERROR
  DIVERGENCE_FOUND DIVERGENCE_REPAIRED ENTRIES_PARKED ENTRY_OF_THE_FUTURE ENTRY_RESTAMPED EXPIRY_COLLECTION_BLOCKED
  FAILOVER FAILOVER_AGENT_ERROR FAILOVER_ARMED FAILOVER_CLAIMED FAILOVER_DISARMED FAILOVER_NOT_CLAIMED FORWARDING_FAILED
  FORWARDING_RESUMED FULL_MERGE_FINISHED FULL_MERGE_STARTED GUARD_CONFIRMED GUARD_SEEN INDEX_BUILT LIMITER_ERROR
  LIMITER_LOCAL LIMITER_SHARED LINK_ERROR LOGS_MISSING LOGS_RESTORED LOG_DAMAGED LOG_RESUMED LWW_DISCARDED MEMBERS_EPOCH
  MEMBERS_FINISHED MEMBERS_LEFT MEMBERS_PLAN MEMBERS_STOPPED MONITOR_ERROR NODES_UNVERIFIED NODE_ACCEPTED
  NODE_AWAY_AT_START NODE_COMPARED NODE_DAMAGED NODE_MISMATCH NODE_VERIFIED OTHER_NODES PARKED_STOPPED
  PEER_REGION_SERVES POSITION_LOST RATE_LIMITED REGION_ADOPTED REGION_COMPARED REGION_CONFIRMED REGION_FENCE
  REGION_FENCED REGION_PROMOTED REGION_SETTLED REGION_UNCONFIRMED REGION_UNFENCED REGION_WATCH_ERROR REPAIR_AP_LEFT
  REPAIR_AP_MERGED REPAIR_AP_PURGED REPAIR_FINISHED REPAIR_FROM_ALL REPAIR_IN_DOUBT REPAIR_MEMBER REPAIR_PLAN
  REPAIR_PROGRESS REPAIR_STOPPED REPLICATE_STARTED REPLICATE_STOPPING REPLICATION_ERROR REPLICATION_LEASE
  REPLICATION_PAUSED REPOSITORY_AWAITED REPOSITORY_KEPT REPOSITORY_TROUBLE RESTAMP_FINISHED RESTORE_FAILED
  RESTORE_VERIFIED SERVER_ERROR SETTLED SETTLE_ERROR SETTLE_PROGRESS SETTLE_WAITS SOCKET_UNAVAILABLE TOKENS_INVALID
  TOKENS_RELOADED TOMBSTONES_COLLECTED TOMBSTONES_ERROR TOMBSTONES_LEASE TOMBSTONES_WAIT TWO_REGIONS_AT_ONE_EPOCH
  TWO_VALUES_ONE_VERSION UNEXPECTED_ERROR VERIFY_ERROR VERIFY_WAITS
holdfast: >-
  --version agent backup bootstrap breaker compare evidence find-key hash-token health members parked probe pseudonym
  region repair replicate serve slow switchover
holdfast backup: beside check collect compare compare-keys extract list mark plan prune restore verify watch
holdfast backup beside: --ca-file --epoch --out --region --resolver --timeout --token-file --url
holdfast backup check: --store
holdfast backup collect: --census --data --store
holdfast backup compare: --directory --socket
holdfast backup compare-keys: --ca-file --epoch --out --region --resolver --timeout --token-file --url
holdfast backup extract: >-
  --directory --face --face=ap --face=cp --key --max-keys --mode --mode=ap --mode=cp --prefix --socket
holdfast backup list: --store
holdfast backup mark: --directory
holdfast backup plan: --store --to
holdfast backup prune: --keep-hours --store
holdfast backup restore: --into --store --to
holdfast backup verify: --directory --store --to
holdfast backup watch: --data --store
holdfast bootstrap: --check
holdfast breaker: --auto --close --open --seconds --token-file --url
holdfast compare: --face --face=ap --face=cp --heal --json --key --mode --mode=ap --mode=cp
holdfast evidence: index metrics period report
holdfast evidence metrics: --out
holdfast evidence period: --address --alias --from --inventory --out --to --unreachable
holdfast evidence report: --running
holdfast find-key: --stdin
holdfast health: --combine-hosts --json --of-hosts --page
holdfast members: --check --without
holdfast parked: list restamp
holdfast parked restamp: --confirm
holdfast probe: canary judge remove-keys report run verify
holdfast probe canary: --before --changed --json
holdfast probe judge: --before --changed --json
holdfast probe remove-keys: >-
  --ca-file --duration --mode --mode=ap --mode=cp --resolver --target --targets --timeout --token-file
holdfast probe report: --fault-at --json
holdfast probe run: >-
  --ca-file --defer-removal --duration --fallback --keep-alive --lock-and-counter --lost-zone --mode --mode=ap --mode=cp
  --no-handover --out --prefix --rate --read-rate --realtime --remove-keys --resolver --target --targets --timeout
  --token-file --value-bytes
holdfast probe verify: >-
  --ca-file --mode --mode=ap --mode=cp --pause --rate --resolver --rounds --target --targets --timeout --token-file
  --wait
holdfast region: adopt auto compare confirm fence open promote replay settle status unfence
holdfast region adopt: --confirm --epoch --fenced-at --reason --to --without
holdfast region auto: --confirm --if-new --json off on status
holdfast region compare: --json --out --without --without-peer
holdfast region confirm: --confirm --epoch
holdfast region fence: --copies --epoch --reason --wait-for-replicas
holdfast region open: --accept-data-loss --confirm --epoch --reason --without
holdfast region promote: --claim --epoch --reason --without
holdfast region replay: >-
  --ca-file --class --class=conflict --class=safe --class=undone --drills --from-region --key --of --rate --resolver
  --timeout --token-file --url-ap --url-cp
holdfast region settle: --without
holdfast region status: --json
holdfast region unfence: --confirm --epoch
holdfast repair: --all --check --confirm --suspect
holdfast slow: --back --combine-hosts --edge --json --of-hosts --out --replica --round-trip-ms --seconds
holdfast switchover: --advertise --epoch --reason
holdfast-client: delete export get import list lock put
holdfast-client delete: --ca-file --if-version --timeout --token-file --url
holdfast-client export: --ca-file --prefix --timeout --token-file --url
holdfast-client get: --ca-file --if-not-version --print-version --timeout --token-file --url --wait
holdfast-client import: >-
  --allow-incomplete --ca-file --keep-existing --prefix --single-node --timeout --token-file --url --workers
holdfast-client list: --ca-file --timeout --token-file --url
holdfast-client lock: --ca-file --hold-at-least --timeout --token-file --ttl --url --wait
holdfast-client put: --ca-file --if-absent --if-version --timeout --token-file --ttl --url
holdfast-deploy: --version fetch-inventory init kit lab move-state report run site token upkeep vault-password where
holdfast-deploy init: >-
  --admins --alerts --backups --between-regions --clients --domain --example --host --jump-host --key --state-directory
  --stretched --user
holdfast-deploy kit: --inventory -i
holdfast-deploy move-state: >-
  --ask-vault-pass --ask-vault-password --inventory --vault-id --vault-pass-file --vault-password-file -J -i
holdfast-deploy report: --alias --from --inventory --out --records --to -i
holdfast-deploy site: --accept-host-keys --extra-vars --inventory --inventory-file -e -i
holdfast-deploy token: add list revoke
holdfast-deploy token add: >-
  --ask-vault-pass --ask-vault-password --inventory --prefix --rate-limit --role --role=admin --role=read --role=write
  --vault-id --vault-pass-file --vault-password-file -J -i
holdfast-deploy token list: >-
  --ask-vault-pass --ask-vault-password --inventory --vault-id --vault-pass-file --vault-password-file -J -i
holdfast-deploy token revoke: >-
  --ask-vault-pass --ask-vault-password --inventory --vault-id --vault-pass-file --vault-password-file -J -i
holdfast-deploy upkeep: --extra-vars --inventory -e -i
inventory: >-
  accept_changes acme_host acme_trusted_cas address asked_edge backup_certificates backup_endpoints backup_openings
  backup_server_wanted backup_wanted binds_own_address ca_directory certificate_distributors client_networks
  drills_allowed extra_ca_certificates failover_by_itself folder_state_directory foreign_names given_hosts
  host_addresses host_names host_networks kept_directory load_balancer_addresses load_balancer_drain_seconds
  load_balancer_names load_balancer_networks load_balancer_openings logs_archive_days logs_archive_wanted
  logs_collector_pki_roles logs_fallback_monitor logs_monitor logs_monitors logs_openings main_region_assumed
  monitor_certificates monitor_openings monitor_pki_roles monitoring_fault monitoring_openings monitoring_wanted
  monitoring_ways_in monitors_there name_server_openings name_server_pki_roles node_addresses operations_certificates
  operations_endpoints operations_repository peer_nodes pki_edge_endpoints pki_node_endpoints playbook_command
  private_network public_address public_domain public_edges region region_active_at_first regions registry_address
  registry_openings rotation_variables served_networks state_in_inventory versions_on_file witness_here witness_host
  witness_wanted zone_certificates zone_openings zone_round_trip_ms
metrics: >-
  ap_divergence_checks_total ap_divergence_last_check_timestamp_seconds ap_divergence_repaired_total
  ap_divergent_buckets ap_full_merges_total ap_outbox_entries ap_parked_entries ap_replication_active
  ap_replication_applied_total ap_replication_errors_total ap_replication_parked_total ap_replication_superseded_total
  ap_tombstones_blocked ap_tombstones_waiting ap_two_values_total app_body_budget_used_ratio app_request_latency_seconds
  app_requests_running app_requests_total app_requests_waiting circuit_breaker_state data_staleness_known
  data_staleness_ms db_connection_attempts_total db_connection_failures_total expiry_collection_blocked
  failover_lease_seconds failover_state holdfast_backup_check_last_success_timestamp_seconds
  holdfast_backup_last_census_timestamp_seconds holdfast_backup_last_moment_timestamp_seconds
  holdfast_backup_last_run_success holdfast_backup_last_run_timestamp_seconds
  holdfast_backup_last_success_timestamp_seconds holdfast_backup_repository_newest_timestamp_seconds
  holdfast_backup_retention_last_success_timestamp_seconds holdfast_backup_verified_restore_last_run_success
  holdfast_backup_verified_restore_last_success_timestamp_seconds holdfast_build_info
  holdfast_certificate_ca_end_timestamp_seconds holdfast_certificate_check_timestamp_seconds
  holdfast_certificate_problem holdfast_certificate_public_end_timestamp_seconds
  holdfast_certificate_public_start_timestamp_seconds holdfast_certificate_supply_end_timestamp_seconds
  holdfast_data_format holdfast_drill_broken_records holdfast_drill_last_run_success
  holdfast_drill_last_run_timestamp_seconds holdfast_drill_last_success_timestamp_seconds
  holdfast_drill_loss_window_seconds holdfast_drill_rpo_seconds holdfast_drill_rto_seconds holdfast_host_differences
  holdfast_host_inspection_timestamp_seconds holdfast_image_updates_pending_since_timestamp_seconds
  holdfast_logs_forwarded_timestamp_seconds holdfast_logs_last_line_timestamp_seconds holdfast_max_data_format
  holdfast_reboot_pending_since_timestamp_seconds holdfast_tokens_info holdfast_upkeep_expected_since_timestamp_seconds
  holdfast_upkeep_last_success_timestamp_seconds log_bytes_waiting log_lines_dropped_total lww_conflicts_total
  node_clock_good node_clock_offset_ms node_damaged node_verified_timestamp_seconds node_voting rate_limiter_shared
  region_peer_epoch region_replication_heartbeat_timestamp_seconds region_replication_heartbeat_unchanged_seconds
  region_replication_lag_seconds region_replication_link_up region_settled tombstones_collected_total tombstones_waiting
playbooks: >-
  backup health hosts images leftovers monitoring names ports preflight prune_images records secrets site test_alert
  tokens verify zones
recording rules: >-
  host_node:watched:count instance_mountpoint:disk_free:ratio region:failover_target:info region:hosts_up:sum
  region:nodes:count region:nodes_usable:max region:serving:bool region:standby:info region_mode:errors:rate30s
  region_mode:requests:rate30s region_node:breaker_open:bool
role acme: accepts_terms contact_email directory_url key_file key_passphrase names orders_here restored_chain
role acme entry points: edge key main preflight restore verify
role app: >-
  api_tokens api_tokens.name api_tokens.prefixes api_tokens.rate_limit api_tokens.role api_tokens.sha256
  audit_pseudonymise changing_nodes circuit_breaker_threshold circuit_breaker_window_seconds cpus drain_seconds
  expiry_grace_seconds failover_detection_seconds failover_rpo_seconds image local_nodes log_level max_clock_drift_ms
  max_staleness_ms max_value_bytes memory_limit monitors monitors.addresses monitors.password monitors.username
  network_timeout_seconds node_access nodes nodes.address nodes.host nodes.name nodes.port only outbox_max_bytes
  peer_nodes peer_region playbook_command rate_limits redis_password region replicas secret_key secret_key_previous
  tfstate token_rate_limits version_history witness workers zone
role app entry points: bootstrap compatible drain join leases main preflight ready start stop verify version
role audit: owns_kernel
role audit entry points: main preflight
role backup: >-
  access access.host_keys access.s3_key_id access.s3_secret_key access.ssh_key aof_minutes ca_file census_hours
  data_directory drill_host drill_node drill_to image local_hours memory_limit_bytes metrics_directory nodes
  nodes.address nodes.host nodes.name nodes.port redis_password region repository repository_password server_check_parts
  server_directory server_drill_max_age_minutes server_host server_keep_days server_log_days server_log_hosts
  server_nodes server_port server_secret server_users store_directory trusts_system_cas
role backup entry points: >-
  connect drill drill_preflight inventory log_repository main prefetch preflight server server_preflight unused
role baseline: >-
  admin_networks extra_ca_certificates journal_max_bytes keeps_time known_hosts_file ntp_servers operators_directory
  root_login ssh_rollback_seconds sysctl
role baseline entry points: main preflight
role data_format: hosts nodes recorded
role data_format entry points: main preflight switch verify
role dns_failover: >-
  ap_port asked_servers bind_address ca_file challenge_server check_interval_seconds check_timeout_seconds contact
  cp_port domain epoch follows_health initial_epoch initial_region known left_out name_servers name_servers.address
  name_servers.name provider public_address region regions routes ttl_seconds update_key_algorithm update_key_name
  update_key_secret update_server update_zone
role dns_failover entry points: authority check_point main observe observe_there point preflight reach switchover verify
role docker_engine: >-
  address_pools address_pools.base address_pools.size bip builds_images compose_files kept_images log_max_files
  log_max_size mtu reached reached.name reached.needed reached.networks registry_address registry_ca_file
  registry_password registry_username
role docker_engine entry points: keep_images main preflight settled
role drill: >-
  authorization_file boot_seconds ca_file changed credentials credentials_required defer_key_removal directory
  edge_addresses edge_port edges epoch extracts_directory face fallback_urls fault health_urls hosts judge_seconds
  outage_seconds power_off_command power_on_command reads_per_second region regions remove_keys_of replay_file
  replay_urls resolvers route_required seconds urls writes_per_second zone zones zones.ap zones.cp zones.zone
role drill entry points: >-
  beside client credentials end finish judge main preflight replay setup start timed times zone_down zone_measure
  zone_plan zone_up
role edge: >-
  acme_names ap_port bind_address certificate_file cp_port cpus direct_addresses extra_addresses image key_file maxconn
  memory_limit peers peers.address peers.host peers.zone proxy_networks replicas server_names server_timeout_seconds
  trust_file zone
role edge entry points: drain fence main preflight unfence
role evidence: >-
  accept_stale_checkout addresses allows_failover arguments confirmed directory drill drills_allowed facts fault
  lock_file lock_stale_seconds measured metrics_directory metrics_hosts name operators_directory pause_seconds plan
  reason records_directory records_hosts reinstated_tokens run_directory take_over_lock targets undo
role evidence entry points: >-
  arguments checkout close collect confirm deployed idle main open preflight record renew share undo
role exporters: >-
  bind_address containers containers_port host_port image monitors monitors.address monitors.name nodes nodes.address
  nodes.host nodes.name nodes.port nodes_image redis_password units
role exporters entry points: main preflight
role firewall: >-
  admin_networks builtin_openings extra_openings extra_openings.from extra_openings.name extra_openings.ports
  extra_openings.protocol isolation_seconds link_peers openings openings.from openings.name openings.ports
  openings.protocol redirects redirects.address redirects.port redirects.to revert_seconds service_ports ssh_port
role firewall entry points: cut_link isolate main preflight rejoin
role images: >-
  base base_suite build_directory checked checked.name checked.reference extra_ca_certificates fixed_versions
  fixed_versions.name fixed_versions.version holders kept left list list.context list.name list.version lock_file locked
  recorded refresh registry_address registry_is_here registry_password registry_username sbom_directory
role images entry points: check main preflight prune record
role leftovers: data_directory images nodes removed store_directory
role leftovers entry points: list main preflight remove
role logs: >-
  audit_days audit_file_max_bytes audit_max_bytes bind_address collected_days collected_max_bytes collector
  collector.address collector.name forward_ca_file forward_host forward_port hides_addresses port senders service_events
role logs entry points: archive collect main preflight
role membership: gone regions
role membership entry points: begin change done drain left main preflight reach retire
role monitoring: >-
  advertise_address asked asked.address asked.name away away_seconds backup_seconds bind_address ca_file containers_port
  data_directories days domain edge_ap_port edge_cp_port files_directory health_image heartbeat_url host_port hosts
  hosts.address hosts.containers hosts.name hosts.nodes hosts.region hosts.zone keeps_time latency_ms link_cut
  max_staleness_ms monitors monitors.address monitors.name name_servers name_servers.address name_servers.name
  outage_seconds password playbook_command public_addresses readers readers.addresses readers.password readers.username
  receivers records_directory renewal rpo_seconds runbook_base_url silence_reason silence_seconds silenced since
  storage_bytes template_files tls upkeep_days username
role monitoring entry points: files main preflight run silence test_alert unsilence verify
role network: >-
  checks_connections host host.address host.binds_address host.edge_port host.openings host.private_network
  host.public_address host.region host.ssh_host host.ssh_port round_trip_ms ssh_hosts ssh_timeout_seconds
role network entry points: host_key main preflight ssh
role outputs: >-
  app_host_version app_joined_nodes backup_drill_results backup_drill_selection data_format_detected
  data_format_host_state dns_failover_agreed dns_failover_observed drill_client_timings drill_current_values
  drill_isolation_seconds drill_missing_credentials drill_replay_result drill_report_result drill_zone_steps
  drill_zone_target evidence_current_run firewall_isolated_at membership_change monitoring_checklist network_ssh_probe
  recovery_host_state recovery_planned redis_node_active_regions redis_node_new_nodes redis_node_roles redis_node_unused
  redis_node_voting region_auto_failover region_differences region_down_hosts region_is_active region_opening_plan
  region_promotion_plan region_status region_switchover_supported region_unused_epoch restore_region_active_epoch
  restore_region_example_lines restore_region_half_swapped_nodes restore_region_included_nodes
  restore_region_needs_fence restore_region_pending_nodes restore_region_planned restore_region_preview_lines
  restore_region_side restore_sources rotation_planned_steps rotation_selected_kinds rotation_steps_to_run
  rotation_store_result slow_plan upkeep_host_state upkeep_old_host_running upkeep_replace_plan upkeep_replace_steps
  upkeep_update_plan versions_canary_host versions_outdated_images versions_requested versions_rollout_needed
  versions_source versions_target
role pki: >-
  accepts_new_ca ca_days ca_file ca_key_file ca_passphrase ca_stage certificate_days certificates certificates.name
  certificates.owner distributors distributors.address distributors.name endpoints endpoints.address endpoints.name
  endpoints.port hosts port public_names renew_before_days roles roles.role roles.tasks_from seen_from
  subject_alternative_names supply_days
role pki entry points: ca ca_over ca_stage ca_stage_preflight main preflight reload renew served supply trust
role recovery: access activated hosts plan regions to without
role recovery entry points: adopt end idle main plan preflight quiet record tools
role redis_node: >-
  advertise_address backup_password bind_address cpus data_directory follows_at_first has_agent image maxclients
  maxmemory_bytes memory_limit_bytes metrics_password nodes nodes.address nodes.host nodes.name nodes.port
  only operator_password operator_password_previous other_region peers planned replace_lost replica_password
  replica_password_previous service_password service_password_previous start_timeout_seconds sync_timeout_seconds
  tolerated_outage_seconds without write_bytes_per_second
role redis_node entry points: follow leave main observe passed_on preflight primaries promote swap users
role region: >-
  accept_data_loss_seconds accept_unreached advertise_address changes_nodes claims epoch export_file face key login_host
  nodes other other_nodes planned probe_hosts probe_timeout_seconds reason replay rpo_seconds takeover_seconds without
role region entry points: >-
  active auto auto_reset can_serve closed come_back differences export fence hand_over heal healed login main observe
  open opening plan preflight promote reach recorded remember reopen serves skip_broken skip_down start start_available
  switchover switchover_idle switchover_supported take_over taken_over unfence
role registry: password port username
role registry entry points: main preflight
role restore: >-
  backups command data_directory from host_nodes host_nodes.address host_nodes.host host_nodes.name host_nodes.port
  image memory_limit_bytes nodes peers peers.address peers.host peers.name peers.port run start_timeout_seconds
  store_directory to undo undo_again
role restore entry points: find main make others preflight refresh remove repair start swap undo undo_find verify
role restore_region: >-
  abandon accept_unseen data_directory extracts face follow_timeout_seconds host_nodes key load_timeout_seconds max_keys
  nodes plan prefix private_nodes reason run to undo without
role restore_region entry points: >-
  adopt begin end extract fenced keys leave main plan preflight preview remove side verify
role rotation: >-
  ansible_vault ca_file handout_directory kinds names nodes password_file registry_address registry_username roles stage
  step store urls
role rotation entry points: advance main over preflight reached refused roll_out
role safeguards: wait_seconds
role slow: back client out round_trip_ms wait_seconds
role slow entry points: look main plan preflight tell verify
role upkeep: >-
  addresses boot_seconds host names_seconds nodes only_here poweroff_seconds ready_seconds reboot region regions
  restart_command succeeded urls work zone
role upkeep entry points: >-
  back before begin chosen done drain look main monitor others preflight replacement restart update updates
role verify: >-
  accepted address admin_networks advisory_directory backup_nodes builtin_openings ca_file edge_ports from has_standby
  hosts ignored_advisories images keeps_time metrics_directory monitors more_items node_zones openings owns_kernel
  pending proves_restores public_address recovery registry_port report_file runbooks_directory scanner source_address
  ssh_port strict
role verify entry points: main preflight report
role versions: data_format file images judged_file known locked running serving to why
role versions entry points: agreed choose fetch format leave look main note plan preflight record running
role witness: >-
  bind_address clients_follow data_directory image left_out_of logins_match operator_password operator_password_previous
  port region regions service_password service_password_previous
role witness entry points: main preflight
route /circuit-breaker: GET
route /circuit-breaker/{node}: POST
route /health: GET
route /health/live: GET
route /metrics: GET
route /openapi.json: GET
route /read/{key}: GET GET.HOLDFAST_SESSION GET.X-Session-Token
route /v1/kv: GET GET.after GET.limit GET.prefix GET.values
route /v1/kv/{key}: >-
  DELETE DELETE.HOLDFAST_SESSION DELETE.If-Match DELETE.If-None-Match DELETE.X-Session-Token GET GET.HOLDFAST_SESSION
  GET.If-Match GET.If-None-Match GET.Prefer GET.X-Session-Token HEAD HEAD.HOLDFAST_SESSION HEAD.If-Match
  HEAD.If-None-Match HEAD.Prefer HEAD.X-Session-Token PUT PUT.HOLDFAST_SESSION PUT.If-Match PUT.If-None-Match
  PUT.X-Session-Token PUT.ttl
route /v1/tfstate/{key}: >-
  DELETE GET PATCH PATCH.Content-MD5 PATCH.ID POST POST.Content-MD5 POST.ID PUT PUT.Content-MD5 PUT.ID X-LOCK
  X-LOCK.Content-MD5 X-UNLOCK X-UNLOCK.Content-MD5
route /write/{key}: >-
  DELETE DELETE.HOLDFAST_SESSION DELETE.X-Session-Token POST POST.HOLDFAST_SESSION POST.X-Session-Token
route /write/{key}/{value}: POST POST.HOLDFAST_SESSION POST.X-Session-Token
runbook change_zones: confirm gone reason take_over_lock
runbook deploy: confirm reason take_over_lock to
runbook dr_failback: confirm dns_failover_epoch drill reason replay take_over_lock to
runbook dr_failover: >-
  accept_data_loss accept_unfenced by confirm dns_failover_epoch drill fault reason take_over_lock to without
runbook dr_follow: confirm reason replay take_over_lock to
runbook find_slow: back confirm out reason take_over_lock
runbook heal_data: confirm key mode reason take_over_lock
runbook open_region: accept_data_loss accept_unfenced confirm dns_failover_epoch reason take_over_lock to without
runbook recover: confirm dns_failover_epoch reason restore_from take_over_lock to without
runbook replace_host: confirm host reason take_over_lock
runbook restore_drill: confirm host node reason take_over_lock to
runbook restore_key: confirm key max_keys mode prefix reason restore_from take_over_lock to write without
runbook restore_node: confirm drill host node reason restore_from take_over_lock to undo
runbook restore_region: abandon accept_unseen confirm reason restore_from take_over_lock to undo without
runbook roll_back: confirm reason rollout_hosts_at_once take_over_lock to
runbook rotate_certificates: confirm reason renew stage take_over_lock
runbook rotate_secrets: confirm only reason stage take_over_lock
runbook switch_format: confirm reason take_over_lock
runbook update_hosts: confirm reason reboot take_over_lock
runbook zone_drill: confirm drill drill_outage_seconds drill_zone fault reason take_over_lock
runbooks: >-
  change_zones deploy dr_failback dr_failover dr_follow find_slow heal_data open_region recover replace_host
  restore_drill restore_key restore_node restore_region roll_back rotate_certificates rotate_secrets switch_format
  update_hosts zone_drill
schema Breaker: forced guard last_failure mode next_probe node reasons since state window workers zone
schema Breakers: mode nodes zone
schema Failure: error limits mode read_your_writes reason source stale staleness_ms status
schema Force: seconds state
schema NotReady: data_format max_data_format mode reason status version zone
schema Page: items mode next source stale staleness_ms status
schema Ready: data_format full_nodes max_data_format mode status version warning zone
schema Stored: acks expires key mode status version
schema Value: key mode read_your_writes source stale staleness_ms status value version
schema Written: acks key mode status version
settings: >-
  APP_MODE AUDIT_PSEUDONYMISE CHANGING_NODES CIRCUIT_BREAKER_PROBE_SEC CIRCUIT_BREAKER_THRESHOLD
  CIRCUIT_BREAKER_WINDOW_SEC DATA_FORMAT DIVERGENCE_CHECK_SEC DRAIN_SEC EXPIRY_GRACE_SEC FAILOVER_DETECTION_SEC
  FAILOVER_RPO_SEC HOST_DIR LISTEN LOCAL_NODE LOCAL_NODES LOG_LEVEL MAX_CLOCK_DRIFT_MS MAX_STALENESS_MS MAX_VALUE_BYTES
  MEMORY_LIMIT_BYTES NETWORK_TIMEOUT_SEC NODES OUTBOX_MAX_BYTES OUTBOX_MAX_ENTRIES PEER_NODES PEER_REGION RATE_LIMITS
  RECORDS_DIR REDIS_PASSWORD_SECRET REDIS_TLS REDIS_TLS_CA_FILE REDIS_TLS_CERT_FILE REDIS_TLS_KEY_FILE REDIS_USERNAME
  REGION RELEASE REQUESTS_AT_ONCE SECRETS_DIR SESSION_TTL_SEC TFSTATE TOMBSTONE_GRACE_SEC TRUSTED_PROXY_COUNT WITNESS
  WORKERS ZONE
