/** Bugs in the move of a partition, and in the repair of late writes. */
import type { Mutant } from "./mutant.ts";

/** The simulation of the handover finds each of these. */
const bugs: readonly [name: string, file: string, from: string, to: string][] =
  [
    [
      "calls a sink with the records of a closed fence",
      "lib/core/flow/stages/batch_run.ts",
      "    if (fences.some(isClosed)) return void this.#stage.withdraw();\n",
      "",
    ],
    [
      "leaves the fence open when it gives a partition up",
      "lib/core/pull/ownership.ts",
      "      fence.close();\n",
      "",
    ],
    [
      "takes a partition that a live router holds",
      "lib/core/pull/ownership.ts",
      'return isLive ? "other" : "nobody";',
      'return "nobody";',
    ],
    [
      "releases a partition while a call is open",
      "lib/core/pull/ownership_step.ts",
      'facts.hasOpenCalls && !isStopping ? phase : "releasing"',
      '"releasing"',
    ],
    [
      "withdraws records without a time to settle",
      "lib/core/pull/ownership_step.ts",
      'isOver || forMs >= handoverMs ? "withdrawing" : phase',
      '"withdrawing"',
    ],
    [
      "waits without end for records that cannot settle",
      "lib/core/pull/ownership_step.ts",
      "isOver || forMs >= handoverMs",
      "isOver",
    ],
    [
      "hands a partition over with the memory for its repair",
      "lib/core/pull/ownership_step.ts",
      "return facts.hasMemory &&",
      "return false &&",
    ],
    [
      "reads while its earlier ownership has records",
      "lib/core/pull/ownership.ts",
      "this.#earlier = earlier;",
      "",
    ],
    [
      "leaves withdrawn records in their queues",
      "lib/core/pull/ownership.ts",
      "this.#parts.intake.withdraw();",
      "",
    ],
    [
      "forgets the open calls of a router that stops",
      "lib/core/pull/ownership.ts",
      "fence.giveUpCalls();",
      ";",
    ],
    [
      "does not watch the writes of a lost holder",
      "lib/core/pull/ownership.ts",
      "this.doubts.watchFresh(this.#stored.record);",
      "",
    ],
    [
      "ends an ownership between the pulls of a reread",
      "lib/core/pull/ownership.ts",
      " || this.#isRereading",
      "",
    ],
    [
      "reads on during a reread",
      "lib/core/pull/ownership.ts",
      "this.ready = done.then(() => {}, () => {});",
      "",
    ],
    [
      "has no doubt about a lost holder",
      "lib/core/pull/in_doubt_writes.ts",
      "waits.length > 0 ? Math.max(...waits) : undefined",
      "undefined",
    ],
    [
      "trusts a call that has outlived its lease",
      "lib/core/flow/acks/fence.ts",
      'how !== "unanswered" && !isLate',
      'how !== "unanswered"',
    ],
    [
      "trusts a call without an answer",
      "lib/core/flow/acks/fence.ts",
      'how !== "unanswered" && !isLate',
      "!isLate",
    ],
    [
      "moves the cursor before a doubt is stored",
      "lib/core/flow/acks/fence.ts",
      "if (this.#holdsAcks) this.#heldAcks.push(sendAcks);\n    else sendAcks();",
      "sendAcks();",
    ],
    [
      "takes a doubt for fresh after its records have settled",
      "lib/core/pull/in_doubt_writes.ts",
      "isFresh = !hasSettled",
      "isFresh = true",
    ],
    [
      "reports a release again that has had no answer",
      "lib/core/pull/in_doubt_writes.ts",
      "if (wasNamed && !lost) return record;",
      "",
    ],
    [
      "doubts an answered call although no other router has written",
      "lib/core/pull/in_doubt_writes.ts",
      "if (own?.waitMs === 0) continue;",
      "",
    ],
    [
      "puts off a repair at each further call without an answer",
      "lib/core/pull/in_doubt_writes.ts",
      "nowMs - last.sinceMs < last.waitMs",
      "true",
    ],
    [
      "doubts a call of a reread from the stored cursor on",
      "lib/core/pull/in_doubt_writes.ts",
      "this.rereadFrom ?? positionOf",
      "positionOf",
    ],
    [
      "counts the wait while the target is down",
      "lib/core/pull/doubt_times.ts",
      "!wait || records > 0 && settled === wait.settled",
      "!wait",
    ],
    [
      "repairs behind newer records",
      "lib/core/flow/admission/repairer.ts",
      "run.enterFirst(stage.settings.index, buffer)",
      'run.enterAt(stage.settings.index, buffer, "all")',
    ],
    [
      "sends a reread to all sinks",
      "lib/core/flow/pipelines/record_dues.ts",
      "{ closed, needsKey: true }",
      "{ closed: new Map(), needsKey: true }",
    ],
    [
      "repairs keys that have not changed",
      "lib/core/flow/acks/watch.ts",
      "(first ?? identity) !== identity",
      "!this.hasGivenUp",
    ],
    [
      "takes back the doubt of its lease in an ownership that has not read",
      "lib/core/pull/ownership.ts",
      "#isReleased = true;",
      "#isReleased = false;",
    ],
    [
      "lets a lost holder take back the doubt of a running reread",
      "lib/core/pull/repairs.ts",
      "!watch && isOfLease(doubt)",
      "false",
    ],
    [
      "adds a call of a reread to a doubt with a later place",
      "lib/core/pull/in_doubt_writes.ts",
      "(this.rereadFrom ?? last.from) === last.from",
      "true",
    ],
    [
      "stores no doubt about the writes of a repair",
      "lib/core/flow/admission/repairer.ts",
      "fence.recordsEnded(count);",
      "fence.records -= count;\n        resolve(isDone);",
    ],
    [
      "reads on while the cluster stores no cursor",
      "lib/sdk/cursors/cursor_read.ts",
      "if (this.#slowSave) await abortable(this.#slowSave.promise, signal);",
      "",
    ],
    [
      "stores the cursors of a reread",
      "lib/sdk/cursors/cursor_read.ts",
      " && this.#parts.from === undefined",
      "",
    ],
  ];

/** The test of the file finds each of these. */
const unitBugs: typeof bugs = [
  [
    "takes the first row of a query for the one that was in flight",
    "lib/core/flow/acks/watch.ts",
    "this.#suspicion?.mayBeNewer || ",
    "",
  ],
  [
    "keeps old records after a stage has got another key",
    "lib/core/flow/acks/watch.ts",
    "stage.writer.keyParts.join() !== writer.keyParts.join()",
    "false",
  ],
  [
    "trusts a fresh doubt of a stored record without tracksFresh",
    "lib/core/pull/assignment_record.ts",
    "tracksFresh ? doubt : { ...doubt, isFresh: false }",
    "doubt",
  ],
  [
    "takes a reader that stops for the end of a reread",
    "lib/router/hosting/worker/reread_events.ts",
    "    }\n  } catch",
    '    }\n    yield { kind: "end" };\n  } catch',
  ],
];

/** Bugs in the rule that a write with an unknown outcome is repaired or reported, by the test that finds them. */
const ruleBugs: Readonly<Record<string, typeof bugs>> = {
  "handover/one_rule": [
    [
      "stores no holder on a single router",
      "lib/core/pull/ownership.ts",
      " || doubts.writers.length > 0",
      "",
    ],
    [
      "repairs from a memory that has missed a renamed stage",
      "lib/core/pull/repairs.ts",
      "if (isGone) watch.giveUp();",
      "",
    ],
    [
      "are taken for repaired once one of two sinks has written",
      "lib/core/pull/repairs.ts",
      "written.every(Boolean)",
      "written.some(Boolean)",
    ],
    [
      "says nothing of a stage that is gone",
      "lib/core/pull/repairs.ts",
      "this.#reportMissing(repair.stages ?? this.#writers);",
      "",
    ],
    [
      "says nothing of a pipeline that ends within the wait",
      "lib/core/pull/ownership.ts",
      "this.#repairs.reportLeft(this.#stored.record);",
      "",
    ],
    [
      "says nothing of a source that is renamed",
      "lib/core/pull/repairs.ts",
      " && !isReplaced",
      "",
    ],
    [
      "reports a pipeline whose keys have not changed",
      "lib/core/pull/repairs.ts",
      " || isHarmless",
      "",
    ],
    [
      "does not watch the keys that a stop has left",
      "lib/core/pull/in_doubt_writes.ts",
      "else watch.resume(writer, keys);",
      "",
    ],
    [
      "leaves keys that have changed to the next owner",
      "lib/core/pull/in_doubt_writes.ts",
      " || watch.mayNeedRepair",
      "",
    ],
    [
      "trusts the keys of a stop after records have settled",
      "lib/core/pull/in_doubt_writes.ts",
      ", suspects: undefined",
      "",
    ],
    [
      "commits an offset before a doubt is stored",
      "lib/core/pull/pull_supervisor.ts",
      "!await this.#ownerships.storeDoubts()",
      "false",
    ],
  ],
  "lib/core/pull/pull_supervisor": [
    [
      "commits the offsets of a connector without their generation",
      "lib/core/pull/pull_supervisor.ts",
      "this.#isPulledAnywhere(id) || state.services.get(id)",
      "this.#isPulledAnywhere(id) && state.services.get(id)",
    ],
  ],
  "lib/core/flow/acks/fence": [
    [
      "takes the UNAVAILABLE of a proxy for a refusal",
      "lib/core/flow/stages/fenced_call.ts",
      "isOfProxy || surelyReplaces(stage)",
      "false",
    ],
    [
      "says nothing of a pushed write without an answer",
      "lib/core/flow/stages/fenced_call.ts",
      "warnOfUnwatched(stage, held(), isWatched);",
      ";",
    ],
  ],
  "integration/sidecar/sidecar_services": [
    [
      "says nothing of a sidecar's write without an answer",
      "lib/sidecar/assigned_pipelines.ts",
      "assumedKey(stage, config.stages[stage.index]!)",
      "undefined",
    ],
  ],
  "integration/pull/late_writes": [
    [
      "does not see the cut of a reused connection",
      "lib/connectors/http/sink.ts",
      "call.hasReplacesBy || replaces(method)",
      "false",
    ],
  ],
  "integration/functions/writes": [
    [
      "takes a function's 502 for a refusal",
      "lib/functions/network_process.ts",
      "if (reply.note.lateCause) this.#lostAnswer(reply.note.lateCause);",
      "",
    ],
    [
      "trusts a write that outlives its record",
      "lib/functions/network_bundle.ts",
      "if (open.size > 0) this.lose();",
      "",
    ],
    [
      "trusts the writes of a function that has crashed",
      "lib/functions/network_process.ts",
      'this.#output.effect !== "reads"',
      "false",
    ],
  ],
  "integration/pull/unknown_outcomes": [
    [
      "forgets a PUT without a key that was open at a crash",
      "lib/core/flow/stages/unwatched_writes.ts",
      "fence && !mayPut",
      "fence",
    ],
    [
      "repeats the GET of a function after a crash",
      "lib/core/flow/acks/watch.ts",
      'stage.writer.effect() !== "reads"',
      "true",
    ],
    [
      "forgets the pushed writes that were open at a crash",
      "lib/core/flow/stages/unwatched_writes.ts",
      "first === undefined || openWrites === undefined",
      "first === undefined || openWrites === undefined || stage.hasTimeout",
    ],
    [
      "says nothing of a PUT without a key",
      "lib/core/flow/stages/unwatched_writes.ts",
      "lacksKey = needsKey",
      "continue",
    ],
  ],
};

function mutantOf(
  [name, file, from, to]: typeof bugs[number],
  job = file.replace(/\.ts$/, ""),
): Mutant {
  return { name: `handover ${name}`, edits: [{ file, from, to }], job };
}

export const handoverMutants: readonly Mutant[] = [
  ...bugs.map((bug) => mutantOf(bug, "handover/handover")),
  ...unitBugs.map((bug) => mutantOf(bug)),
  ...Object.entries(ruleBugs).flatMap(([job, bugs]) =>
    bugs.map((bug) => ({
      ...mutantOf(bug, job),
      name: `late writes ${bug[0]}`,
      ...job === "integration/pull/late_writes" && { filter: "on-late-write" },
    }))
  ),
];
