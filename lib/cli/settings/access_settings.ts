/** The settings of routers and sidecars that say who may call what. */
import type { AccessOptions } from "../../core/net/access/access.ts";
import {
  type Protection,
  protectionOf,
} from "../../core/net/access/exposure.ts";
import type { Configuration } from "./configuration.ts";
import { omitUndefined } from "./omit_undefined.ts";
import type { Setting } from "./setting.ts";

export const accessSettings: readonly Setting[] = [
  {
    key: "access.dir",
    flag: "access-dir",
    rule: { kind: "text" },
    help:
      'folder of "conveyor access init", with tokens and certificates (default: ./access, if it exists)',
  },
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
    option: ["access.required", "access.tokensDisabled"],
    rule: { kind: "choice", choices: ["required", "optional", "disabled"] },
    help:
      "optional serves and logs calls without their role; disabled serves every caller, " +
      "also on other machines (default: required with a tokens file)",
  },
  {
    key: "access.tls",
    flag: "tls",
    option: "access.tlsDisabled",
    rule: { kind: "choice", choices: ["disabled"] },
    help: "disabled serves other machines without TLS",
  },
  {
    key: "access.unencrypted_services",
    flag: "unencrypted-services",
    option: "access.unencryptedServices",
    rule: { kind: "choice", choices: ["refused", "allowed"] },
    help:
      "whether a process with TLS calls services beyond loopback that have none (default: refused)",
  },
  {
    key: "access.metrics_token",
    flag: "metrics-token",
    option: "access.requiredForMetrics",
    rule: { kind: "choice", choices: ["required", "optional"] },
    help:
      "whether /metrics needs the token of a viewer (default: required if tokens are)",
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
  const isDisabled = (key: string) =>
    config.text(key) === "disabled" || undefined;
  return omitUndefined({
    tokens: await text("access.tokens_file"),
    required: isRequired("access.tokens"),
    requiredForMetrics: isRequired("access.metrics_token"),
    nodeToken: (await text("access.node_token_file"))?.trim(),
    tokensDisabled: isDisabled("access.tokens"),
    tlsDisabled: isDisabled("access.tls"),
    unencryptedServices:
      config.text("access.unencrypted_services") === "allowed" ||
      undefined,
  });
}

/** What the settings protect, before any file is read. */
export function configuredProtection(config: Configuration): Protection {
  const tls = { clientCa: config.text("grpc.tls_client_ca") };
  return protectionOf({
    grpc: config.text("grpc.tls_cert") === undefined ? {} : { tls },
    access: {
      tokens: config.text("access.tokens_file"),
      tokensDisabled: config.text("access.tokens") === "disabled",
      tlsDisabled: config.text("access.tls") === "disabled",
    },
  });
}
