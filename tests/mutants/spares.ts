/** Bugs in the spares, the expiry and the erasure of dead letters. */
import type { Mutant } from "./mutant.ts";

const store = "lib/core/dead_letters/", router = "lib/router/dead_letters/";
const spares = `${router}letter_spares`, erasure = `${store}erasing_kv`;

function mutant(
  name: string,
  job: string,
  filter: string,
  [file, from, to]: readonly [string, string, string],
): Mutant {
  return { name: `spares: ${name}`, job, filter, edits: [{ file, from, to }] };
}

export const spareMutants: readonly Mutant[] = [
  mutant(
    "a spare outlasts max_age while its router is down",
    spares,
    "expire with the max_age",
    [`${spares}.ts`, "await this.holder.expire();", ""],
  ),
  mutant(
    "a dead letter is acked before its spare",
    spares,
    "adopts the dead letters",
    [
      `${spares}.ts`,
      "await sender.flush();\n        if",
      "if",
    ],
  ),
  mutant(
    "a replay does not wait for the spare",
    spares,
    "replay deletes the spare",
    [
      `${spares}.ts`,
      "() => sender.flushDeletions()",
      "() => Promise.resolve()",
    ],
  ),
  mutant(
    "an owner that returns keeps what was adopted",
    spares,
    "adopts the dead letters",
    [
      `${router}spare_rules.ts`,
      'return "drop adopted";',
      'return "none";',
    ],
  ),
  mutant(
    "the holder learns the generation of a replacement too late",
    spares,
    "no second copy",
    [
      `${store}kv_dead_letters.ts`,
      "await this.cluster?.beforeReplace();",
      "",
    ],
  ),
  mutant(
    "only the last call of several says which spares are whole",
    spares,
    "no second copy",
    [
      `${router}spare_session.ts`,
      "calls[at + 1]?.[0]?.generation ?? end",
      "calls[at + 1] ? 0 : end",
    ],
  ),
  mutant("an emptied holder reports no gap", spares, "the loss is a gap", [
    `${router}spare_rules.ts`,
    ': "report loss";',
    ': "adopt";',
  ]),
  mutant(
    "a dead letter does without a spare",
    spares,
    "waits for a second router",
    [
      `${router}spare_rules.ts`,
      "return voters.some((id) => id !== self);",
      "return false;",
    ],
  ),
  mutant(
    "a sidecar's repeat is adopted after its discard",
    spares,
    "sidecar has sent",
    [
      `${store}ended_letters.ts`,
      "writes.push({ key: [prefix, id], value: empty });",
      "",
    ],
  ),
  mutant("a call of an earlier session counts", spares, "late call", [
    `${router}spare_holder.ts`,
    "session?.id !== request.session",
    "!session",
  ]),
  mutant("a stop erases nothing", erasure, "leaves no bytes soon", [
    `${erasure}.ts`,
    "    await this.erase();\n",
    "",
  ]),
  mutant(
    "an erasure misses what is stored meanwhile",
    erasure,
    "during an erasure",
    [
      `${erasure}.ts`,
      "copy && commitTo(copy.draft.kv, all)",
      "undefined",
    ],
  ),
  mutant(
    "a deletion during an erasure stays in the new file",
    erasure,
    "during an erasure",
    [
      `${erasure}.ts`,
      "if (erases && copy) copy.isErased = false;",
      "",
    ],
  ),
  mutant(
    "a stored time of expiry counts without max_age",
    `${store}kv_dead_letters`,
    "only while its pipeline",
    [
      `${store}letter_lifetime.ts`,
      "return Infinity;",
      "return letter.expiresAtMs;",
    ],
  ),
  mutant(
    "a commit takes the keys of spares for short",
    erasure,
    "keys are long",
    [
      `${erasure}.ts`,
      "new KvBatch(letterKeyBytes, letterCommitWritesMax)",
      "new KvBatch()",
    ],
  ),
  mutant("an erasure fills the disk", erasure, "without room", [
    `${erasure}.ts`,
    "copy.bytes += bytes;",
    "",
  ]),
  mutant(
    "a discard succeeds although the spare stays",
    spares,
    "cannot delete the spare",
    [
      `${store}kv_dead_letters.ts`,
      "if (discarded > 0) await this.cluster?.confirmDeletions();",
      "",
    ],
  ),
  mutant(
    "a discard begins although no holder answers",
    spares,
    "cannot delete the spare",
    [
      `${router}spare_sender.ts`,
      "session.mustCall = true",
      "session.mustCall = false",
    ],
  ),
  mutant(
    "a replay begins although no holder answers",
    spares,
    "replay sends nothing",
    [
      `${store}letter_replay.ts`,
      "await this.#confirmDeletions();\n    try {",
      "try {",
    ],
  ),
];
