import { assertEquals } from "@std/assert";
import { permittedAt } from "../../../../../lib/core/net/access/method_roles.ts";
import { ownerNeeds } from "../../../../../lib/core/net/access/owner_methods.ts";
import { servedPaths } from "../../../../fixtures/net/role_tokens.ts";

/** Methods of operators and routers that show no record, and that use no connector of the caller's choice. */
const open = [
  /\/(Delete|Enable|Disable)Pipeline$/,
  /\/(ResetSource\w+|SkipRefusedRecords|AcceptGaps|Recopy|Trigger)$/,
  /\/(ListCheckpoints|DeleteCheckpoint)$/,
  /\/(ReadIndex|RenewLeases|PromoteLearner)$/,
  /\/(GetGroupCalls|GetPendingRecords)$/,
  // These have their own checks of the caller.
  /\.(Founding|RaftTransport)\//,
];

Deno.test("each method of operators and routers needs the owner, or is known to be harmless", () => {
  const paths = servedPaths();
  const undecided = paths.filter((path) =>
    [...permittedAt(path)].every((role) => ["node", "operator"].includes(role))
  ).filter((path) =>
    !ownerNeeds.has(path) && !open.some((it) => it.test(path))
  );
  assertEquals(undecided, []);
  assertEquals([...ownerNeeds.keys()].filter((it) => !paths.includes(it)), []);
});
