/** The log settings of every process. */
import type { Setting } from "./setting.ts";

export const logSettings: readonly Setting[] = [
  {
    key: "log.level",
    flag: "log-level",
    rule: {
      kind: "choice",
      choices: ["DEBUG", "INFO", "WARN", "ERROR", "CRITICAL"],
    },
    fallback: "INFO",
    help: "lowest level to log",
  },
  {
    key: "log.format",
    flag: "log-format",
    rule: { kind: "choice", choices: ["text", "json"] },
    fallback: "text",
    help: "text for people, json for collectors",
  },
];
