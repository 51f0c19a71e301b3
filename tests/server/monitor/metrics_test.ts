import { assertNotMatch, assertStringIncludes } from "@std/assert";
import { DEFAULT_RETENTION_POLICY } from "@raftkv/core/kv";
import { ApiError } from "@raftkv/core/api";
import { metricsText } from "../../../server/service/reports/metrics.ts";
import { FakeService } from "../fake_service.ts";
import { TemporaryDirectory } from "../../support/harness/temporary_directory.ts";

Deno.test("metricsText still returns the other metrics when peer statuses and disk usage are unavailable", async () => {
  using directory = new TemporaryDirectory();
  const service = new FakeService();
  service.memberStatuses = () => Promise.reject(new ApiError("overloaded"));
  const node = () => ({
    connections: 1,
    connectionsMax: 2,
    pendingRequests: 3,
    retention: DEFAULT_RETENTION_POLICY,
    snapshotLogBytesMin: 4,
    hasScratchFile: false,
    dataDirectory: `${directory.path}/absent`,
    certificate: { subject: "CN=n1", expiresMs: 5_000 },
    unusable: [],
    faults: [],
    isReachable: false,
    requiresTls: true,
  });
  const text = await metricsText({ ...service.reports.sources, node });
  assertStringIncludes(text, "\nraftkv_server_proposals_pending 3\n");
  assertStringIncludes(text, "\nraftkv_tls_certificate_expiry_timestamp_seconds 5\n");
  assertNotMatch(text, /^raftkv_(disk_used_bytes|network_active_peers)/m);
});
