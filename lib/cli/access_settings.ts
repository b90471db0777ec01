/** The settings of routers and sidecars that say who may call what. */
import type { AccessOptions } from "../net/access/access.ts";
import type { Configuration } from "./configuration.ts";
import { omitUndefined } from "./omit_undefined.ts";
import type { Setting, SettingRule } from "./setting.ts";

const demand: SettingRule = {
  kind: "choice",
  choices: ["required", "optional"],
};

export const accessSettings: readonly Setting[] = [
  {
    key: "access.tokens_file",
    flag: "tokens-file",
    option: "access.tokens",
    rule: { kind: "file" },
    help:
      'roles of tokens and certificates; "conveyor token create" writes the file',
  },
  {
    key: "access.tokens",
    flag: "tokens",
    option: "access.required",
    rule: demand,
    help:
      "optional serves and logs calls without their role (default: required with a tokens file)",
  },
  {
    key: "access.metrics_token",
    flag: "metrics-token",
    option: "access.requiredForMetrics",
    rule: demand,
    fallback: "optional",
    help: "whether /metrics needs the token of a viewer",
  },
  {
    key: "access.node_token_file",
    flag: "node-token-file",
    option: "access.nodeToken",
    rule: { kind: "file" },
    help: "file with the token that this process sends to routers and sidecars",
  },
];

/** Undefined if none of the settings is set. `read` reads the file that a setting names. */
export async function accessOf(
  config: Configuration,
  read: (key: string) => Promise<string>,
): Promise<AccessOptions | undefined> {
  const isSet = (key: string): boolean => config.text(key) !== undefined;
  if (!accessSettings.some(({ key }) => isSet(key))) return undefined;
  const text = (key: string) => isSet(key) ? read(key) : undefined;
  const isRequired = (key: string) =>
    isSet(key) ? config.text(key) === "required" : undefined;
  return omitUndefined({
    tokens: await text("access.tokens_file"),
    required: isRequired("access.tokens"),
    requiredForMetrics: isRequired("access.metrics_token"),
    nodeToken: (await text("access.node_token_file"))?.trim(),
  });
}
