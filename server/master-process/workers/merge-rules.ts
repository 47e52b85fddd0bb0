/**
 * How the values of several processes become one series.
 * - `total` and `mean` are for counters and histograms: the sum or the mean of the increases.
 * - `sum` is for what each process has a part of.
 * - `max` and `min` are for what all observe alike, or where the worst value matters.
 * - `latest` is for the result of a check that any process may run: that of the process which has last counted a run.
 */
export type MergeRule = 'total' | 'mean' | 'sum' | 'max' | 'min' | 'latest';

/** Every gauge has a row, which a test checks against the reference of metrics. */
const RULES: Readonly<Record<string, MergeRule>> = {
  aggregator_unavailable_apiservice: 'max',
  apiserver_authentication_config_controller_automatic_reload_last_timestamp_seconds: 'max',
  apiserver_authentication_config_controller_last_config_info: 'max',
  apiserver_authentication_jwt_authenticator_jwks_fetch_last_key_set_info: 'max',
  apiserver_authentication_jwt_authenticator_jwks_fetch_last_timestamp_seconds: 'max',
  apiserver_authorization_config_controller_automatic_reload_last_timestamp_seconds: 'max',
  apiserver_authorization_config_controller_last_config_info: 'max',
  apiserver_current_inflight_requests: 'sum',
  apiserver_flowcontrol_current_executing_requests: 'sum',
  apiserver_flowcontrol_current_executing_seats: 'sum',
  apiserver_flowcontrol_current_inqueue_requests: 'sum',
  apiserver_flowcontrol_current_inqueue_seats: 'sum',
  apiserver_flowcontrol_current_limit_seats: 'min',
  apiserver_flowcontrol_lower_limit_seats: 'max',
  apiserver_flowcontrol_nominal_limit_seats: 'max',
  apiserver_flowcontrol_upper_limit_seats: 'max',
  apiserver_longrunning_requests: 'sum',
  apiserver_manifest_admission_config_controller_automatic_reload_last_timestamp_seconds: 'max',
  apiserver_manifest_admission_config_controller_last_config_info: 'max',
  apiserver_requested_deprecated_apis: 'max',
  apiserver_storage_objects: 'max',
  apiserver_storage_size_bytes: 'max',
  keelson_apiserver_memory_used_ratio: 'max',
  keelson_apiserver_shortage: 'max',
  keelson_apiserver_shortage_author_bytes: 'max',
  keelson_apiserver_unreachable_services: 'max',
  keelson_apiserver_unreadable_objects: 'max',
  keelson_apiserver_unreadable_resources: 'max',
  keelson_build_info: 'max',
  keelson_controller_backlog_bytes: 'sum',
  keelson_controller_failing: 'max',
  keelson_controller_leader: 'max',
  keelson_controller_skipped_objects: 'max',
  keelson_controllers_paused: 'max',
  keelson_time_seconds: 'max',
  kubernetes_build_info: 'max',
  kubernetes_feature_enabled: 'max',
  kubernetes_healthcheck: 'latest',
  nodejs_active_handles: 'sum',
  nodejs_active_handles_total: 'sum',
  nodejs_active_requests: 'sum',
  nodejs_active_requests_total: 'sum',
  nodejs_active_resources: 'sum',
  nodejs_active_resources_total: 'sum',
  nodejs_eventloop_lag_max_seconds: 'max',
  nodejs_eventloop_lag_mean_seconds: 'max',
  nodejs_eventloop_lag_min_seconds: 'min',
  nodejs_eventloop_lag_p50_seconds: 'max',
  nodejs_eventloop_lag_p90_seconds: 'max',
  nodejs_eventloop_lag_p99_seconds: 'max',
  nodejs_eventloop_lag_seconds: 'max',
  nodejs_eventloop_lag_stddev_seconds: 'max',
  nodejs_external_memory_bytes: 'sum',
  nodejs_heap_size_total_bytes: 'sum',
  nodejs_heap_size_used_bytes: 'sum',
  nodejs_heap_space_size_available_bytes: 'sum',
  nodejs_heap_space_size_total_bytes: 'sum',
  nodejs_heap_space_size_used_bytes: 'sum',
  nodejs_version_info: 'max',
  process_heap_bytes: 'sum',
  process_max_fds: 'min',
  process_open_fds: 'max',
  process_resident_memory_bytes: 'sum',
  process_start_time_seconds: 'min',
  process_virtual_memory_bytes: 'sum',
  workqueue_depth: 'sum',
  workqueue_longest_running_processor_seconds: 'max',
  workqueue_unfinished_work_seconds: 'sum',
  // Its rate stays a share of the time, as with one thread.
  keelson_apiserver_thread_seconds_total: 'mean',
};

/** Returns the rule for a metric of a Prometheus type, or undefined if it lacks one. */
export const mergeRuleOf = (name: string, type: string): MergeRule | undefined =>
  RULES[name] ?? (type === 'counter' || type === 'histogram' ? 'total' : undefined);

/** Returns the series that counts the runs of a health check which had this result. */
export const runsOf = (series: string, result: number): string =>
  series.replace('{', 's_total{').replace(',type=', `,status="${result === 1 ? 'success' : 'error'}",type=`);
