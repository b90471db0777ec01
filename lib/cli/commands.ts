/** All commands, in the order of the help. Each loads its code only when it runs. */
import type { Command } from "./command.ts";
import { clusterCommands } from "./declarations/cluster.ts";
import { letterCommands } from "./declarations/letters.ts";
import { fileCommands, pipelineCommands } from "./declarations/pipelines.ts";
import { recordCommands } from "./declarations/records.ts";
import { serviceCommands } from "./declarations/services.ts";
import { sourceCommands } from "./declarations/sources.ts";

export const commands: readonly Command[] = [
  ...pipelineCommands,
  ...recordCommands,
  ...letterCommands,
  ...sourceCommands,
  ...clusterCommands,
  ...fileCommands,
  ...serviceCommands,
];
