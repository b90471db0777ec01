/** All commands, in the order of the help. Each loads its code only when it runs. */
import type { Command } from "./command.ts";
import { clusterCommands } from "./commands/cluster.ts";
import { letterCommands } from "./commands/letters.ts";
import { fileCommands, pipelineCommands } from "./commands/pipelines.ts";
import { recordCommands } from "./commands/records.ts";
import { serviceCommands } from "./commands/services.ts";
import { sourceCommands } from "./commands/sources.ts";

export const commands: readonly Command[] = [
  ...pipelineCommands,
  ...recordCommands,
  ...letterCommands,
  ...sourceCommands,
  ...clusterCommands,
  ...fileCommands,
  ...serviceCommands,
];
