/** A new rpc must join the changes that the audit's test makes, or the rpcs that need no line. */
import { assertEquals } from "@std/assert";
import { readSource } from "../../../lib/pack/package_files.ts";
import { servedPaths } from "../../fixtures/net/role_tokens.ts";
import {
  changes,
  dashboardChanges,
} from "../../fixtures/routers/audited_changes.ts";

const withoutLine = [
  // Reads.
  /\/(Get|List|Watch)\w*$/,
  /\/(Stats|Status|Search|Tail|TraceRecord|PreviewEdit|CreateLink|Check|ServerReflectionInfo)$/,
  // The work of sources and services.
  /^(SourceRouter|SourceService)\//,
  /\/(Register|Deregister|Heartbeat|JoinGroup|LeaveGroup)$/,
  /\/(CommitOffset|CommitGroupOffset|ReportWatermark|SaveCheckpoint)$/,
  // The work of routers and sidecars.
  /^(StagePlacement|LetterSpares|Founding|RaftTransport|PodServices|Sidecar\w+)\//,
  /\/(HoldOffset|Keep|Propose|ReadIndex|RenewLeases)$/,
];

Deno.test("each rpc and each post of the dashboard is a listed change, or needs no line", () => {
  const rpcs = servedPaths().map((path) => path.replace(/.*\./, ""))
    .filter((rpc) => !withoutLine.some((form) => form.test(rpc)));
  assertEquals(rpcs.sort(), Object.keys(changes).sort());
  assertEquals(
    readSource("lib/router/dashboard/route_names.ts").match(
      /(?<="POST \/api\/)\w+/g,
    )?.slice(),
    ["login", "logout", ...Object.keys(dashboardChanges)],
  );
});
