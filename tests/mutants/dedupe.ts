/** Bugs that let a key pass at two routers, or that lose its only record. */
import type { Mutant } from "./mutant.ts";

const claims = "lib/core/flow/stages/key_claims.ts";

function inFlows(name: string, file: string, from: string, to: string): Mutant {
  const job = "lib/core/flow/dedupe_claims";
  return { name, job, edits: [{ file, from, to }] };
}

function inResets(
  name: string,
  file: string,
  from: string,
  to: string,
  filter: string,
): Mutant {
  const job = "integration/dedupe/resets";
  return { name, job, filter, edits: [{ file, from, to }] };
}

export const dedupeMutants: readonly Mutant[] = [
  {
    name: "dedupe in a cluster asks no other router",
    job: "integration/dedupe/dedupe_cluster",
    edits: [{
      file: "lib/router/start/start_records.ts",
      from: "otherKeys: placement?.otherKeys,",
      to: "",
    }],
  },
  {
    name: "dedupe keys stay at the router that crashes",
    job: "integration/dedupe/dedupe_cluster",
    edits: [{
      file: "lib/router/hosting/placement/key_exchange.ts",
      from: "file.append(entries, nowMs);",
      to: "",
    }],
  },
  {
    name: "dedupe keys expire from a wrong clock",
    job: "lib/core/dedupe/key_clock",
    edits: [{
      file: "lib/core/dedupe/key_clock.ts",
      from: "this.#steady.trustedMs()",
      to: "wallMs",
    }],
  },
  {
    name: "dedupe behind a buffer takes a producer's duplicate for a retry",
    job: "integration/dedupe/dedupe",
    edits: [{
      file: "lib/core/dedupe/record_keys.ts",
      from: "buffered && repeatsKeys(buffered)",
      to: "buffered?.keysByContent",
    }],
  },
  {
    name: "dedupe keys are changed by an edit of types",
    job: "lib/pipelines/plan/edits/key_effects",
    edits: [{
      file: "lib/pipelines/plan/edits/effects.ts",
      from: "...keyEffects(before, plan, known),",
      to: "",
    }],
  },
  inFlows(
    "dedupe claims of two routers both pass",
    "lib/core/dedupe/key_questions.ts",
    'return claim.standing !== "idle";',
    'return claim.standing === "passed";',
  ),
  inFlows(
    "dedupe claims drop a copy whose first record is in flight",
    claims,
    "this.#dedupe.isDuplicate(claim);",
    'this.#dedupe.isDuplicate(claim) || claim.standing === "idle";',
  ),
  inFlows(
    "dedupe claims remember the key of another router from now on",
    "lib/core/flow/stages/dedupe_run.ts",
    "nowMs - ageMs",
    "nowMs",
  ),
  inFlows(
    "dedupe claims are given up by a record that starts again",
    "lib/core/flow/stages/dedupe_run.ts",
    "if (heir.#inFlight.get(first.digest)) continue;",
    "if (passesAgain(first.slot)) continue;",
  ),
  inFlows(
    "dedupe claims of split records wait for each other",
    "lib/core/flow/front/housekeeping.ts",
    "endCrossedWaits(usedRuns, context.tracker);",
    "",
  ),
  inResets(
    "dedupe drops what a reset of a polled function brings back",
    "lib/router/handlers/checkpoint/reset_keys.ts",
    "return next === 0n ||",
    "return next !== 0n &&",
    "a reset brings",
  ),
  inResets(
    "dedupe behind a buffer drops what a reset of the source sends",
    "lib/router/handlers/checkpoint/reset_keys.ts",
    "[sourceId, ...readerIds]",
    "[sourceId]",
    "a reset brings",
  ),
  inResets(
    "dedupe forgets its keys at a reset to the end",
    "lib/router/handlers/checkpoint/reset_keys.ts",
    "it.offset >= next",
    "it.offset + 1n >= next",
    "a shared producer",
  ),
  inResets(
    "dedupe drops what a service sends that was away at its reset",
    "lib/router/handlers/checkpoint/reset_keys.ts",
    "registered || takers.length > 0",
    "registered || takers.length >= 0",
    "a service that is away",
  ),
  inResets(
    "dedupe drops the resend of a record that was in flight at the reset",
    "lib/core/flow/admission/batch_intake.ts",
    "    batch.takenAt = context.ports.keys?.lastNumber?.();\n",
    "",
    "that wait before the stage",
  ),
  inResets(
    "dedupe keeps the keys that came after a restored backup",
    "lib/core/dedupe/key_eras.ts",
    "entry && nowMs - entry.ageMs < untilMs",
    "entry",
    "a restore forgets",
  ),
  inResets(
    "dedupe loses the keys from before a restored backup",
    "lib/router/handlers/cluster/backup_handler.ts",
    "atMs: head.createdAtMs }",
    "atMs: 0 }",
    "a restore forgets",
  ),
  {
    name: "dedupe leaves its forgotten keys to the last release",
    job: "update/dedupe_way_back",
    edits: [{
      file: "lib/router/hosting/stages/dedupe_files.ts",
      from: "!this.hasEras(stage) && ",
      to: "",
    }],
  },
  {
    name: "dedupe gives its forgotten keys to a router of the last release",
    job: "update/dedupe_way_back",
    edits: [{
      file: "lib/router/hosting/placement/key_exchange.ts",
      from: "!stage.knowsEras && ",
      to: "false && ",
    }],
  },
  {
    name: "dedupe loses its eras in a restore",
    job: "integration/dedupe/resets_cluster",
    edits: [{
      file: "lib/core/net/access/checkpoint_kinds.ts",
      from: 'of a dedupe stage",\n    outlastsRestore: true,',
      to: 'of a dedupe stage",',
    }],
  },
  {
    name: "dedupe deletes its stored keys at a start under a wrong clock",
    job: "lib/router/hosting/stages/dedupe_files",
    edits: [{
      file: "lib/core/dedupe/key_table.ts",
      from: "!this.keepsExpired && ",
      to: "",
    }],
  },
  {
    name: "dedupe keeps the wrong time of its start",
    job: "lib/router/hosting/stages/dedupe_files",
    edits: [{
      file: "lib/core/dedupe/key_clock.ts",
      from: "!this.revivesKeys(wallMs, startMs)",
      to: "true",
    }],
  },
  {
    name: "dedupe keys of a late call last too long",
    job: "lib/core/dedupe/key_file",
    filter: "late call",
    edits: [{
      file: "lib/core/dedupe/key_file.ts",
      from: "if (nowMs < sentMs) ",
      to: "",
    }],
  },
];
