import { assertEquals, assertStringIncludes } from "@std/assert";
import { Histogram } from "../../../server/monitor/prometheus.ts";
import { metricsText } from "../../../server/service/reports/metrics.ts";
import { FakeService } from "../fake_service.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";
import { deployed, QUERIES, RULES } from "./deployed.ts";
import { promtool } from "./promtool.ts";
import { needs } from "../../support/needs.ts";

const DELAYS = "raftkv_process_event_loop_delay_seconds_bucket";

/** For each alert: a series, its values in a sound cluster, and values that raise the alert. */
const CASES: Readonly<Record<string, readonly [string, string, string]>> = {
  RaftKVNodeDown: ['up{job="raftkv"}', "1+0", "0+0"],
  RaftKVClusterDown: ['up{job="raftkv-2"}', "1+0", "0+0"],
  RaftKVNoLeader: ["raftkv_server_has_leader", "1+0", "0+0"],
  RaftKVPeerUnreachable: ['raftkv_network_active_peers{peer="n2"}', "1+0", "0+0"],
  RaftKVPeerBehind: ['raftkv_network_peer_lag_entries{peer="n2"}', "100+0", "9000+0"],
  RaftKVFrequentElections: ["raftkv_server_leader_changes_seen_total", "9+0", "0+1"],
  RaftKVRequestsFailing: ['raftkv_server_requests_total{route="put",code="503"}', "0+1", "0+50"],
  RaftKVBusyProcessor: [`${DELAYS}{instance="busy",le="0.064"}`, "0+100", "0+90"],
  RaftKVSlowDisk: ['raftkv_disk_wal_fsync_duration_seconds_bucket{le="0.128"}', "0+100", "0+90"],
  RaftKVDiskStalled: ["raftkv_disk_sync_pending_seconds", "1+0", "0+60"],
  RaftKVDiskDamaged: ['raftkv_disk_damaged_reads_total{file="log"}', "3+0", "0+1"],
  RaftKVPeerStalled: ['raftkv_network_peer_stalled_seconds{peer="n2"}', "1+0", "0+60"],
  RaftKVNoCommits: ["raftkv_server_commit_pending_seconds", "1+0", "0+60"],
  RaftKVDiskFull: ["raftkv_disk_full", "0+0", "1+0"],
  RaftKVMemoryHigh: ['raftkv_memory_used_bytes{part="records"}', "70+0", "85+0"],
  RaftKVMemoryFull: ["raftkv_memory_full", "0+0", "1+0"],
  RaftKVProcessMemoryHigh: ["process_resident_memory_bytes", "85+0", "95+0"],
  RaftKVProcessHeapHigh: ["process_heap_bytes", "75+0", "85+0"],
  RaftKVContentsDiffer: ["raftkv_server_contents_differ", "0+0", "1+0"],
  RaftKVManyConnections: ["raftkv_network_connections", "70+0", "90+0"],
  RaftKVCertificateExpiring: ["raftkv_tls_certificate_expiry_timestamp_seconds", "2e6+0", "1e6+0"],
  RaftKVCredentialsUnusable: ["raftkv_credentials_unusable", "0+0", "1+0"],
  RaftKVTokensOff: ["raftkv_auth_enabled", "1+0", "0+0"],
  RaftKVTokenExpiring: ["raftkv_auth_tokens_expiring", "0+0", "1+0"],
  RaftKVClockSkew: ['raftkv_network_peer_clock_skew_seconds{peer="n2"}', "0+0", "-5+0"],
  RaftKVBackupOverdue: ["raftkv_backup_age_seconds", "3700+0", "7300+0"],
  RaftKVBackupFailing: ["raftkv_backup_failing", "0+0", "1+0"],
  RaftKVBackupBehind: ['raftkv_backup_behind_seconds{target="directory"}', "30+0", "31+0"],
  RaftKVBackupFarBehind: ['raftkv_backup_behind_seconds{target="bucket"}', "5+0", "3601+0"],
  RaftKVBackupKeyMissing: ["raftkv_backup_lacks_key", "0+0", "1+0"],
  RaftKVQueueStuck: ['raftkv_queue_oldest_ready_age_seconds{queue="a"}', "300+0", "301+0"],
  RaftKVQueueFailures: ['raftkv_queue_messages{queue="a",state="failed"}', "0+0", "1+0"],
  RaftKVQueuePaused: ['raftkv_queue_paused{queue="b"}', "0+0", "1+0"],
  RaftKVScheduleOverdue: ['raftkv_schedule_overdue_seconds{queue="a/cron:c"}', "0+0", "30+60"],
  RaftKVQueueMetricsIncomplete: ["raftkv_queue_metrics_incomplete", "0+0", "1+0"],
};

const BACKGROUND = [
  ["raftkv_backup_interval_seconds", "3600+0"],
  ["raftkv_memory_quota_bytes", "100+0"],
  ['raftkv_memory_used_bytes{part="history"}', "15+0"],
  ["raftkv_process_memory_limit_bytes", "100+0"],
  ["raftkv_process_heap_limit_bytes", "100+0"],
  ["raftkv_server_is_leader", "1+0"],
  ["raftkv_network_connections_max", "100+0"],
  ['raftkv_server_requests_total{route="put",code="200"}', "0+1000"],
  ['raftkv_server_requests_total{route="/readyz",code="503"}', "0+1000"],
  ['raftkv_disk_wal_fsync_duration_seconds_bucket{le="0.512"}', "0+100"],
  ['raftkv_disk_wal_fsync_duration_seconds_bucket{le="+Inf"}', "0+100"],
  [`${DELAYS}{instance="busy",le="0.512"}`, "0+100"],
  [`${DELAYS}{instance="busy",le="+Inf"}`, "0+100"],
];

Deno.test(
  "[system] the disk of a busy host raises an alert only for a time that the event loop does not explain",
  needs("promtool"),
  async () => {
    using directory = new TemporaryDirectory();
    const histogram = (name: string, seconds: number) =>
      [[seconds / 2, 0], [seconds, 100], ["+Inf", 100]]
        .map(([le, count]) => ({ series: `${name}{le="${le}"}`, values: `0+${count}x20` }));
    const tests = [
      { syncSeconds: 2.048, pending: [11, 11], alerts: [] },
      { syncSeconds: 4.096, pending: [60, 11], alerts: ["RaftKVSlowDisk", "RaftKVDiskStalled"] },
      { syncSeconds: 2.048, pending: [11, 60], alerts: ["RaftKVDiskStalled"] },
    ].map(({ syncSeconds, pending: [sync, read], alerts }) => ({
      interval: "1m",
      input_series: [
        ...histogram(DELAYS, 1.024),
        ...histogram("raftkv_disk_wal_fsync_duration_seconds_bucket", syncSeconds),
        { series: "raftkv_disk_sync_pending_seconds", values: `${sync}+0x20` },
        { series: 'raftkv_disk_read_pending_seconds{file="log"}', values: `${read}+0x20` },
      ],
      promql_expr_test: [{
        expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: "20m",
        exp_samples: ["RaftKVBusyProcessor", ...alerts]
          .map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      }],
    }));
    const suite = { rule_files: [directory.write("alerts.yml", deployed("alerts.yml"))], tests };
    await promtool(["test", "rules", directory.write("test.yml", JSON.stringify(suite))]);
  },
);

Deno.test(
  "[system] each alert fires on its fault, and none fires in a healthy cluster",
  needs("promtool"),
  async () => {
    using directory = new TemporaryDirectory();
    const alerts = RULES.map(({ alert }) => alert);
    assertEquals(alerts, Object.keys(CASES));
    const tests = [false, true].map((isFaulty) => ({
      interval: "1m",
      input_series: [
        ...BACKGROUND,
        ...Object.values(CASES).map((
          [series, sound, faulty],
        ) => [series, isFaulty ? faulty : sound]),
      ].map(([series, values]) => ({ series, values: `${values}x20` })),
      promql_expr_test: [{
        expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: "20m",
        exp_samples: isFaulty
          ? alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 }))
          : [],
      }],
    }));
    const suite = { rule_files: [directory.write("alerts.yml", deployed("alerts.yml"))], tests };
    await promtool(["test", "rules", directory.write("test.yml", JSON.stringify(suite))]);
  },
);

Deno.test(
  "[system] promtool accepts the scrape config and the Grafana dashboard's queries",
  needs("promtool"),
  async () => {
    using directory = new TemporaryDirectory();
    for (const name of ["prometheus.yml", "alerts.yml"]) directory.write(name, deployed(name));
    for (const name of ["ca.crt", "prometheus.token"]) directory.write(name, "");
    await promtool(["check", "config", `${directory.path}/prometheus.yml`]);
    const rules = QUERIES.map((expr, at) => ({ record: `query_${at}`, expr }));
    const board = JSON.stringify({ groups: [{ name: "board", rules }] });
    await promtool(["check", "rules", directory.write("board.yml", board)]);
  },
);

Deno.test("the metrics give the lag of each target that the node keeps up to date, and a missing key", async () => {
  const linesOf = async (directory: object, bucket: object) => {
    const target = { path: "", count: 1, keep: 24, shortOfRoom: false, others: [] };
    const backups = {
      state: { intervalMs: 1, last: null, failure: null },
      targets: { backups: { ...target, ...directory }, bucket: { ...target, ...bucket } },
    };
    const text = await metricsText({ ...new FakeService().reports.sources, backups });
    return text.match(/^raftkv_backup_(?:behind|lacks).*/gm);
  };
  assertEquals(await linesOf({}, {}), ["raftkv_backup_lacks_key 0"]);
  assertEquals(await linesOf({ behindMs: 0 }, { behindMs: 31_500, lacksKey: true }), [
    'raftkv_backup_behind_seconds{target="directory"} 0',
    'raftkv_backup_behind_seconds{target="bucket"} 31.5',
    "raftkv_backup_lacks_key 1",
  ]);
});

Deno.test("a histogram bucket counts durations up to and including its bound, in seconds", () => {
  const histogram = new Histogram();
  for (const durationMs of [1, 2, 9_997]) histogram.observe(durationMs);
  const text = histogram.text("h", {});
  for (const [le, count] of [[0.0005, 0], [0.001, 1], [8.192, 2], ["+Inf", 3]]) {
    assertStringIncludes(text, `h_bucket{le="${le}"} ${count}\n`);
  }
  assertStringIncludes(text, "h_sum 10\nh_count 3\n");
});
