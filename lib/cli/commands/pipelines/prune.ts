/** `apply --prune`: removes the pipelines that have no file, after it has listed them and asked. */
import process from "node:process";
import { createInterface } from "node:readline";
import { Code, ConveyorError, notAccepted } from "../../../base/errors.ts";
import { shellWord } from "../../../base/option_words.ts";
import { Plan } from "../../../pipelines/plan/plan.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import type { AdminClient } from "../../../pipelines/apply/admin_client.ts";
import type { Call } from "../../command.ts";
import { changeOptions, drain } from "./pipelines.ts";
import { takesOver } from "../../../pipelines/plan/edits/effects.ts";
import { firstPlan } from "../../../pipelines/plan/edits/renames.ts";

/** Lists the stored pipelines that are not `wanted`, with what goes with them. Returns their ids. */
export async function listPruned(
  { say }: Call,
  admin: AdminClient,
  wanted: readonly PipelineConfig[],
): Promise<readonly string[]> {
  const stored = await admin.listPipelines(true);
  const present = new Set(stored.map(({ id }) => id));
  const ids = new Set(
    wanted.flatMap(({ id, was }) => was && !present.has(id) ? [id, was] : [id]),
  );
  const pruned = stored.filter(({ id }) => !ids.has(id));
  const users = new Map(
    wanted.flatMap((config) =>
      new Plan(config).created.map((each) => [each, config.id])
    ),
  );
  const added = wanted.filter(({ id, was }) => !present.has(id) && !was)
    .map((config) => new Plan(config));
  for (const config of pruned) {
    const created = firstPlan(new Plan(config)).created;
    const shared = created.find((each) => users.has(each));
    if (shared !== undefined) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot prune pipeline "${config.id}": that removes ${shared}, which pipeline "${
          users.get(shared)
        }" names too; add "was: ${config.id}" there if that is a rename, change the name there, or run "delete ${config.id}" first, which drops its unread data`,
      );
    }
    requireNoHeir(new Plan(config), added);
    const also = created.length > 0 ? `, with ${created.join(" and ")}` : "";
    say(`pipeline "${config.id}" would be removed${also}`);
  }
  return pruned.map(({ id }) => id);
}

/** The router checks a new pipeline before the prune, so it cannot know that the old one goes. */
function requireNoHeir(old: Plan, added: readonly Plan[]): void {
  const heir = added.find((plan) => takesOver(plan, old));
  if (heir === undefined) return;
  const { id } = old.config;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot prune pipeline "${id}": the new pipeline "${heir.config.id}" has the same source and target, and would skip or repeat data. ` +
      `Add "was: ${id}" there. To start without its position, first run: conveyor delete ${
        shellWord(id)
      } --force`,
  );
}

/** Throws unless the operator agrees, at the terminal or with `--yes`. */
export async function confirmPrune({ flags, print }: Call): Promise<void> {
  if (flags.isSet("yes")) return;
  if (!process.stdin.isTTY || flags.texts("file").includes("-")) {
    throw notAccepted(
      "--prune",
      "it removes pipelines, and there is no terminal to ask at; confirm with --yes",
    );
  }
  print("stderr", "Remove them? [y/N] ");
  for await (const answer of createInterface({ input: process.stdin })) {
    if (/^y(es)?$/i.test(answer.trim())) return;
    break;
  }
  throw new ConveyorError(Code.Canceled, "Nothing was applied or removed");
}

/** Drains and deletes pipelines. A pipeline that still has records stays, disabled. */
export async function prune(
  call: Call,
  admin: AdminClient,
  ids: readonly string[],
): Promise<void> {
  for (const id of ids) {
    try {
      await drain(call, admin, id);
      await admin.deletePipeline(id, false, changeOptions(call));
      call.say(`pipeline "${id}" removed`);
    } catch (error) {
      call.fail(error);
    }
  }
}
