/** All kinds of problems. A new row reaches `status`, the banner, the log and the metric. */
import { pinnedDenoRelease } from "../../../base/deno_releases.ts";

/** Critical: data stands still or is missing, or the cluster is at risk. */
export type Severity = "critical" | "warning";

export interface KindRules {
  readonly severity: Severity;
  /** How long a finding must last to open a problem. @default 0 */
  readonly opensAfterMs?: number;
  /** How long the finding must be gone to end the problem. @default 0 */
  readonly endsAfterMs?: number;
  /** If the problem comes back this soon, a pause of that length does not end it again. @default 0 */
  readonly relapsesWithinMs?: number;
  /** The kinds that are only its effects. They do not open in its pipeline. */
  readonly explains?: readonly string[];
  /** The next step. PIPELINE and STAGE stand for their ids. PIPELINE is quoted for a shell. */
  readonly advice: string;
}

const minuteMs = 60_000;
/** A little less than the time between two looks. */
const secondLookMs = 1_500;
const backlog = [
  "source_behind",
  "stage_slow",
  "records_old",
  "records_rejected",
];
const noInput = ["source_failing", "source_stalled", "lag_unknown"];
const heldUp = ["source_held", "source_starved"];
const moreRoom =
  "Repair the pipelines that hold the room. So that each can hold less, lower --buffer-source-bytes and --buffer-source-records";

/** The worst kind is first. */
const kinds = {
  no_leader: {
    severity: "critical",
    opensAfterMs: 10_000,
    explains: [
      ...backlog,
      ...noInput,
      "stage_waiting",
      "stage_hanging",
      "stage_unplaced",
      "source_held",
      "requests_refused",
      "file_refused",
    ],
    advice:
      'Start routers until a majority runs, and check that they reach each other on the port of --raft-addr. If their disks are lost, run "conveyor recover"',
  },
  other_history: {
    severity: "critical",
    advice: 'Run "conveyor nodes" for this router, and do what its alert says',
  },
  router_unreachable: {
    severity: "critical",
    opensAfterMs: minuteMs,
    advice:
      'Read the last line of its log, and start it again. If it is gone for good, remove it with "conveyor nodes remove"',
  },
  disk_slow: {
    severity: "critical",
    advice:
      "Check the volume of its data directory for throttling, errors and other writers. The router recovers without a restart",
  },
  gap: {
    severity: "critical",
    explains: [...backlog, ...noInput],
    advice: 'Run "conveyor gaps" to see what is missing',
  },
  restore_loss: {
    severity: "critical",
    advice: "Apply the lost pipelines again",
  },
  pipeline_invalid: {
    severity: "critical",
    explains: [...backlog, ...noInput],
    advice:
      'Find "Cannot run pipeline" in the log. Then upgrade the process, or apply a corrected pipeline',
  },
  edit_needed: {
    severity: "critical",
    explains: [...backlog, ...noInput, ...heldUp, "requests_refused"],
    advice: 'Run "conveyor outdated", and apply the edit that it names',
  },
  dead_letters_full: {
    severity: "critical",
    opensAfterMs: secondLookMs,
    explains: [
      ...backlog,
      "stage_hanging",
      ...heldUp,
      "dead_letters_half_full",
    ],
    advice:
      'Run "conveyor letters --pipeline PIPELINE" to see the errors. Repair their cause and replay until none is left, or discard them. ' +
      'If the pipeline is at its own limit, you can also raise "dead_letter.max_records"',
  },
  stage_unplaced: {
    severity: "critical",
    opensAfterMs: 5_000,
    explains: [...backlog, ...noInput, "stage_waiting"],
    advice: "Give the router what it lacks, or start a router that has it",
  },
  stage_waiting: {
    severity: "critical",
    opensAfterMs: secondLookMs,
    explains: [...backlog, "stage_hanging", ...heldUp],
    advice:
      "Start or repair its service or server, or apply a corrected pipeline",
  },
  record_blocked: {
    severity: "critical",
    opensAfterMs: secondLookMs,
    explains: [...backlog, "stage_hanging", ...heldUp],
    advice: "Mend the code or the target, and the record passes by itself",
  },
  stage_hanging: {
    severity: "critical",
    explains: [...backlog, ...heldUp],
    advice: "Check whether its service or server hangs, or waits for a lock",
  },
  source_held: {
    severity: "critical",
    opensAfterMs: secondLookMs,
    explains: ["source_behind", "source_stalled", "source_starved"],
    advice: "Repair the other pipeline",
  },
  source_starved: {
    severity: "critical",
    opensAfterMs: 10_000,
    explains: ["source_behind", "source_stalled"],
    advice: moreRoom,
  },
  table_left_out: {
    severity: "critical",
    // A new version of a pipeline has no report at first.
    endsAfterMs: 5_000,
    advice: 'Run "conveyor status PIPELINE" to see what each table waits for',
  },
  requests_refused: {
    severity: "critical",
    // Another router may still accept requests.
    opensAfterMs: 10_000,
    advice:
      "Make the source's options match the sender, and have it send the refused requests again",
  },
  source_failing: {
    severity: "warning",
    opensAfterMs: 3_500,
    // An attempt can read for a while before it fails again.
    endsAfterMs: secondLookMs,
    relapsesWithinMs: minuteMs,
    explains: ["source_behind", "source_stalled", "lag_unknown"],
    advice:
      "Repair what the error names at the source, or apply a corrected pipeline",
  },
  buffer_filling: {
    severity: "warning",
    endsAfterMs: 10_000,
    advice:
      'Repair or speed up the stages behind it. For more room, raise "max_bytes", and free its disk. When it is full, its sources wait',
  },
  deletion_unfinished: {
    severity: "warning",
    advice: "When its server answers, restart the router",
  },
  pushed_while_paused: {
    severity: "warning",
    opensAfterMs: 5_000,
    explains: ["records_rejected"],
    advice: 'Run "conveyor enable PIPELINE", or stop the producer',
  },
  pushed_without_pipeline: {
    severity: "warning",
    opensAfterMs: 5_000,
    advice:
      "Create its pipeline, correct the producer's id, or stop the producer",
  },
  room_short: {
    severity: "warning",
    opensAfterMs: 10_000,
    endsAfterMs: 5_000,
    advice: moreRoom,
  },
  clients_refused: {
    severity: "warning",
    advice:
      "Raise the memory limit, or spread the clients over more routers or sidecars",
  },
  http_unbounded: {
    severity: "warning",
    advice: `Run the process with Deno ${pinnedDenoRelease}`,
  },
  no_news: {
    severity: "warning",
    advice: "Check that the process runs and can be reached, and read its log",
  },
  table_waiting: {
    severity: "warning",
    opensAfterMs: minuteMs,
    endsAfterMs: 5_000,
    advice: 'Run "conveyor status PIPELINE" to see what each table waits for',
  },
  table_unfollowed: {
    severity: "warning",
    endsAfterMs: 5_000,
    advice: 'If that is intended, name the tables in "exclude" of the source',
  },
  router_unfit: {
    severity: "warning",
    opensAfterMs: 5_000,
    advice: "Give the router what it lacks",
  },
  records_dropped: {
    severity: "warning",
    advice:
      'Repair its service or server. To keep such records, set "on_unavailable: dead_letter"',
  },
  data_left_out: {
    severity: "warning",
    // A source can skip an archive for a moment, until it knows it as a missed rotation.
    opensAfterMs: secondLookMs,
    advice: "Read the warnings of the stage in the log",
  },
  records_never_taken: {
    severity: "warning",
    explains: ["records_rejected"],
    advice: "Find the source in the log, and correct what it sends",
  },
  dead_letters_half_full: {
    severity: "warning",
    advice:
      'Run "conveyor letters --pipeline PIPELINE", and replay or discard them, or raise "dead_letter.max_records"',
  },
  dead_letters_expiring: {
    severity: "warning",
    advice:
      'Run "conveyor letters --pipeline PIPELINE", and replay or discard them',
  },
  dead_letters: {
    severity: "warning",
    advice:
      'Run "conveyor letters --pipeline PIPELINE" to see the errors, then replay or discard them',
  },
  file_refused: {
    severity: "warning",
    advice: "Correct the file. Without --watch, then send SIGHUP to the router",
  },
  stage_slow: {
    severity: "warning",
    opensAfterMs: 10 * minuteMs,
    endsAfterMs: 10_000,
    explains: ["source_behind", "records_old"],
    advice:
      'Run "conveyor status PIPELINE" to see which option would speed it up',
  },
  records_old: {
    severity: "warning",
    opensAfterMs: 30_000,
    endsAfterMs: 10_000,
    explains: ["source_behind"],
    advice: 'Repair or speed up the service of stage "STAGE"',
  },
  source_behind: {
    severity: "warning",
    opensAfterMs: 30_000,
    explains: ["source_stalled"],
    advice:
      'Run "conveyor status PIPELINE" to see which stage limits it, and which option would help',
  },
  source_stalled: {
    severity: "warning",
    opensAfterMs: 30_000,
    advice: "Check whether its query or its server hangs, or waits for a lock",
  },
  lag_unknown: {
    severity: "warning",
    opensAfterMs: 2 * minuteMs,
    explains: ["source_stalled"],
    advice: "Check the server of the source, and the rights of its user",
  },
  records_rejected: {
    severity: "warning",
    opensAfterMs: 10 * minuteMs,
    advice:
      "Read the reason in the log of the source. Mostly no enabled pipeline takes its records",
  },
  certificate: {
    severity: "warning",
    advice:
      'Run "conveyor access renew" and copy the new files, or replace your own files. If the chart has made the certificate, run "helm upgrade". The router reads new files without a restart',
  },
  tokens_invalid: {
    severity: "warning",
    advice: "Correct the line. The file is read without a restart",
  },
  calls_without_role: {
    severity: "warning",
    opensAfterMs: 10 * minuteMs,
    advice: "Find the client in the log, and give it a token with that role",
  },
  overloaded: {
    severity: "warning",
    opensAfterMs: 5 * minuteMs,
    advice: "Move some sources to another router, or use a faster processor",
  },
} as const satisfies Record<string, KindRules>;

export type ProblemKind = keyof typeof kinds;

export const problemKinds: Readonly<Record<ProblemKind, KindRules>> = kinds;
