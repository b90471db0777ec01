/** Bugs that show a record to a caller without that right, keep a revoked token, or discard too much. */
import type { Mutant } from "./mutant.ts";

function mutant(
  name: string,
  job: string,
  file: string,
  from: string,
  to: string,
): Mutant {
  return { name: `dashboard: ${name}`, job, edits: [{ file, from, to }] };
}

export const dashboardMutants: readonly Mutant[] = [
  mutant(
    "a former login of a browser stays valid",
    "lib/router/dashboard/logins",
    "lib/router/dashboard/logins.ts",
    "of idsIn(headers)) this",
    "of idsIn(headers).slice(0, 1)) this",
  ),
  mutant(
    "a cookie that has ended hides a login",
    "lib/router/dashboard/logins",
    "lib/router/dashboard/logins.ts",
    ".find((each) => each !== undefined)",
    ".at(0)",
  ),
  mutant(
    "a typed token and a link set two cookies",
    "integration/dashboard/one_login",
    "lib/router/dashboard/logins.ts",
    "loginMs, folderOf(page))",
    "loginMs)",
  ),
  mutant(
    "a viewer gets the words of a service",
    "integration/access/service_words",
    "lib/core/net/access/roles.ts",
    'role !== "viewer" && ',
    "",
  ),
  mutant(
    "a viewer gets the row that a mirror's target has refused",
    "integration/access/failures_marker",
    "lib/core/net/access/service_words.ts",
    "isUsual ? wait : errorWithoutWords(wait)",
    "wait",
  ),
  mutant(
    "a viewer gets a text that has no class",
    "lib/core/net/access/service_words",
    "lib/core/net/access/service_words.ts",
    "return text && note;",
    "return text;",
  ),
  mutant(
    "a viewer gets the detail of a new kind of problem",
    "lib/core/net/access/service_words",
    "lib/core/net/access/service_words.ts",
    "kindsWithOwnDetail.includes(kind as ProblemKind)",
    "kind",
  ),
  mutant(
    "a source's token reads the cursor of a connector",
    "integration/access/failures_marker",
    "lib/router/handlers/checkpoint/checkpoint_handler.ts",
    "!seesRecords(role) && isStageState",
    "false && isStageState",
  ),
  mutant(
    "the checkpoints of a pipeline have the cursors of its connectors",
    "integration/access/failures_marker",
    "lib/router/handlers/checkpoint/checkpoint_handler.ts",
    "!isStageState(state, serviceId)",
    "serviceId",
  ),
  mutant(
    "a source's token reads the cursor of a removed stage",
    "lib/router/handlers/checkpoint/checkpoint_handler",
    "lib/router/handlers/checkpoint/stage_state.ts",
    "[present, ...earlier]",
    "[present]",
  ),
  mutant(
    "another user reads the notes of a mirror",
    "integration/access/failures_marker",
    "lib/router/handlers/checkpoint/stage_state.ts",
    "if (key.startsWith(gapKeysPrefix)) return true;",
    "",
  ),
  mutant(
    "another user gets the words with a call of routers",
    "integration/access/service_words",
    "lib/router/owner/owner_gate.ts",
    "return this.#isOwnerOrMember(need, call)",
    "return call",
  ),
  mutant(
    "another user watches the words of a service",
    "integration/access/service_words",
    "lib/router/owner/owner_gate.ts",
    "answersWithoutWords(method, answers())",
    "answers()",
  ),
  mutant(
    "a sidecar gives each caller the words of a service",
    "integration/access/service_words",
    "lib/sidecar/router_proof.ts",
    "return maySeeRecords(proofs, call)",
    "return call",
  ),
  mutant(
    "a missing tokens file opens no problem",
    "integration/access/service_words",
    "lib/cli/process/credential_files.ts",
    "!read && group.ifUnread",
    "read && group.ifUnread",
  ),
  mutant(
    "a typo keeps the old tokens",
    "integration/access/service_words",
    "lib/core/net/access/access.ts",
    "this.#callers = callers;",
    "if (!fault) this.#callers = callers;",
  ),
  mutant(
    "a viewer's page has the words of a service",
    "integration/dashboard/dashboard_logins",
    "lib/router/dashboard/dashboard.ts",
    "`${session.mayOperate}`",
    '"true"',
  ),
  mutant(
    "a line that is put back revives a login",
    "integration/dashboard/dashboard_logins",
    "lib/router/dashboard/logins.ts",
    "this.#logins.keepOnly(isReader);",
    "",
  ),
  mutant(
    "errors in JSON form one group",
    "integration/dashboard/dashboard_actions",
    "lib/core/dead_letters/letter_reason.ts",
    "? without(numbers, own)",
    "? line",
  ),
];
