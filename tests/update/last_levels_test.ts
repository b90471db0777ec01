/**
 * Goal: the released levels are closed. Their commands do what they did, and a new command or setting needs a
 * higher level. Method: the last release comes from the Git history, and runs beside this version in one process.
 */
import { assert, assertEquals } from "@std/assert";
import type { Root, Type } from "protobufjs";
import type { Random } from "../../lib/base/random.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { decodeAnswer } from "../../lib/core/cluster/state/answer.ts";
import {
  decodeCommand,
  encodeCommand,
} from "../../lib/core/cluster/state/command.ts";
import {
  commandLevel,
  type CommandPart,
  levelOf,
  previousRelease,
} from "../../lib/core/cluster/state/command_levels.ts";
import { State } from "../../lib/core/cluster/state/state.ts";
import type { SaveCheckpoint } from "../../proto/messages/state.ts";
import { parseContract } from "../../proto/proto_files.ts";
import { codecNamed } from "../../proto/schema.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastLevel as level,
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { bytesOf } from "../fixtures/state/machine.ts";
import { testSettingLevels } from "./setting_levels.ts";

const missing = await releaseMissing(lastRelease);
const released = async (path: string) =>
  await import(await packageOf(lastRelease) + path);

await testSettingLevels();

testOrSkip(missing, "the way back leads to the last release", async () => {
  const levels = await released("lib/core/cluster/state/command_levels.ts");
  assertEquals(previousRelease, {
    commit: lastRelease,
    level: levels.commandLevel,
  });
});

/** Each kind of command and each of its fields, with its number and type. */
function partsOf(root: Root): Map<CommandPart, string> {
  const named = ({ fieldsArray }: Type, prefix = "") =>
    fieldsArray.map(({ name, id, type }) =>
      [prefix + name as CommandPart, `${id} ${type}`] as const
    );
  const command = root.lookupType("conveyor.state.Command");
  return new Map([
    ...named(command),
    ...command.fieldsArray.flatMap((kind) =>
      named(kind.resolve().resolvedType as Type, `${kind.name}.`)
    ),
  ]);
}

testOrSkip(
  missing,
  "released commands keep their levels, and new ones have a higher level",
  async () => {
    const levels = await released("lib/core/cluster/state/command_levels.ts");
    const known = partsOf(
      (await released("proto/proto_files.ts")).parseContract(),
    );
    const parts = partsOf(parseContract());
    for (const [part, form] of known) {
      assertEquals(
        [parts.get(part), levelOf(part)],
        [form, levels.levelOf(part)],
        part,
      );
    }
    for (const part of parts.keys().filter((part) => !known.has(part))) {
      const kind = part.split(".")[0] as CommandPart;
      const own = Math.max(levelOf(kind), levelOf(part));
      assert(
        own > level && own <= commandLevel,
        `${part} is new, but has level ${own} of ${commandLevel}: see command_levels.ts`,
      );
    }
  },
);

function gapOf(n: number): SaveCheckpoint {
  const saveCheckpoint = {
    serviceId: `gaps/${n % 2}`,
    checkpointId: `${n}`,
    data: Uint8Array.of(n),
  };
  const codec = codecNamed<SaveCheckpoint>("conveyor.state.SaveCheckpoint");
  return codec.decode(codec.encode(saveCheckpoint));
}

/** The random commands of the release lack the fields of levels 4 and 7. */
function withLevelFields(bytes: Uint8Array, random: Random): Uint8Array {
  const command = decodeCommand(bytes, level);
  assert(typeof command !== "string", `A released command ${command}`);
  const draw = (count: number) => Math.floor(random() * count);
  const homes = { stages: [{ stageId: "in", nodeIds: [draw(4)] }] };
  const { createPipeline, updatePipeline, setPipelineEnabled, saveCheckpoint } =
    command;
  if (createPipeline) createPipeline.homes = homes;
  if (updatePipeline) updatePipeline.homes = homes;
  const edit = updatePipeline ?? command.deletePipeline;
  if (edit) edit.gaps = Array.from({ length: draw(3) }, () => gapOf(draw(4)));
  if (setPipelineEnabled) setPipelineEnabled.isCutOver = true;
  if (saveCheckpoint) {
    saveCheckpoint.checkpointId = ["a", "b"][draw(2)]!;
    saveCheckpoint.replaces = ["a", "b", "-"][draw(3)]!;
  }
  return encodeCommand(command);
}

testOrSkip(
  missing,
  "random commands of each released level lead to the state of the release",
  async () => {
    const { randomCommand } = await released(
      "tests/fixtures/state/random_commands.ts",
    );
    const old: State = new (await released("lib/core/cluster/state/state.ts"))
      .State();
    const own = new State(), random = seededRandom(level);
    for (let n = 1; n <= 5_000; n++) {
      const drawn = randomCommand(random);
      const command = random() < 0.5 ? drawn : withLevelFields(drawn, random);
      const at = {
        atMs: 1_700_000_000_000 + n,
        level: n % (level + 1),
      };
      // The text of a refusal may change.
      const [found, wanted] = [own, old].map((state) => {
        const answer = decodeAnswer(state.apply(command, at).answer);
        return answer.refusal?.code ?? answer;
      });
      assertEquals(found, wanted, `the answer to command ${n}`);
      if (n % 50 > 0) continue;
      assert(
        bytesOf(own.snapshot()).toHex() === bytesOf(old.snapshot()).toHex(),
        `The states differ after command ${n}`,
      );
    }
  },
);
