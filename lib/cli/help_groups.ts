/** The groups of the help, by task. A word stands for all commands that begin with it. */
import type { HelpGroups } from "./arguments/help_text.ts";

export const helpGroups: HelpGroups = {
  "Move data": ["copy", "once", "serve"],
  "Write and try a pipeline": ["init", "peek", "connectors", "run", "test"],
  "Change the pipelines of a router": [
    "apply",
    "list",
    "get",
    "history",
    "rollback",
    "delete",
    "enable",
    "disable",
    "pause",
    "resume",
  ],
  "Send and watch records": [
    "status",
    "dashboard",
    "push",
    "trigger",
    "tail",
    "trace",
  ],
  "Repair after a failure": ["problems", "letters", "gaps", "offsets"],
  "Look after a mirror": ["verify", "recopy", "cutover"],
  "Write and run services": [
    "dev",
    "services",
    "checkpoints",
    "proto",
    "check-service",
    "sidecar",
  ],
  "Run a cluster": [
    "nodes",
    "outdated",
    "backup",
    "recover",
    "access",
    "token",
  ],
  "Set up an editor or a shell": ["schema", "completion"],
};
