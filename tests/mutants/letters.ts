/** Bugs that delete or replay more dead letters than were chosen, leak a masked value, or misreport a replay. */
import type { Mutant } from "./mutant.ts";

const search = "integration/dead_letters/letter_search";
const jobs = "integration/dead_letters/replay_jobs";

function mutant(
  name: string,
  job: string,
  file: string,
  from: string,
  to: string,
): Mutant {
  return { name: `letters: ${name}`, job, edits: [{ file, from, to }] };
}

export const letterMutants: readonly Mutant[] = [
  mutant(
    "the router discards by a filter without a confirmation",
    search,
    "lib/router/dead_letters/cluster_letter_handler.ts",
    "&& !request.yes",
    "&& false",
  ),
  mutant(
    "the library takes an empty list of ids for all",
    search,
    "clients/dead_letter_client.ts",
    "if (filter.deadLetterIds?.length === 0) return;",
    "",
  ),
  mutant(
    "a sink gets the record from before a mask",
    search,
    "lib/router/dead_letters/letter_envelopes.ts",
    "? letter : masked",
    "? letter : letter",
  ),
  mutant(
    "a search misses the source's record",
    search,
    "lib/core/dead_letters/letter_match.ts",
    "? [record, sourceRecord] :",
    "? [record] :",
  ),
  mutant(
    "a search misses the escapes of JSON",
    search,
    "lib/core/dead_letters/letter_match.ts",
    "if (plain === text) break;",
    "break;",
  ),
  mutant(
    "a replay overwrites without a confirmation",
    jobs,
    "lib/router/dead_letters/replay_jobs.ts",
    "if (!order.force)",
    "if (false)",
  ),
  mutant(
    "a file is replayed over newer rows without a confirmation",
    jobs,
    "lib/cli/commands/dead_letters/local_letters.ts",
    "!force && harmOf(failed)",
    "undefined",
  ),
  mutant(
    "an outage replaces the first error",
    jobs,
    "lib/core/flow/replay_errors.ts",
    "weightOf(now) < weightOf(before)",
    "false",
  ),
  mutant(
    "an exception in a replay leaves the old error",
    "lib/core/flow/replay_errors",
    "lib/core/flow/replay_errors.ts",
    ' || blamed === "either" ? 1',
    " ? 1",
  ),
  mutant(
    "a dead letter of another replay counts as failed",
    jobs,
    "lib/router/dead_letters/replay_job.ts",
    "else if (isInUse) this.inUse++;",
    "",
  ),
  mutant(
    "a replay ends with its caller",
    jobs,
    "lib/router/dead_letters/replay_job.ts",
    "this.#unread = undefined;",
    "this.#unread = undefined; this.#stopping.abort();",
  ),
  {
    name: "replay receipts count for a changed record",
    job: "lib/core/flow/replay_receipts",
    filter: "changed record",
    edits: [{
      file: "lib/core/flow/admission/replayer.ts",
      from: "left?.start === start",
      to: "left",
    }],
  },
  {
    name: "replay receipts count for a refused record",
    job: "lib/core/flow/replay_receipts",
    filter: "has refused",
    edits: [{
      file: "lib/core/flow/admission/replay_receipts.ts",
      from: "failure || refusal || ",
      to: "",
    }],
  },
  {
    name: "replay receipts are not read at a start",
    job: "integration/pipelines/clean_stops",
    filter: "to two sinks",
    edits: [{
      file: "lib/router/running_router.ts",
      from: "records.flow.replayer.left = readReplayNotes(options.dataDir);",
      to: "",
    }],
  },
];
