/** The settings of `dev`. It has none for clusters, tokens or TLS, so variables for production do not reach its router. */
import { isLocalAddress } from "../../base/address_forms.ts";
import { logSettings } from "./log_settings.ts";
import { serverSettings } from "./server_settings.ts";
import type { Setting } from "./setting.ts";

export const procfileKey = "dev.procfile";

const addressKeys = ["grpc.listen_addr", "metrics.http_addr"];

export const devSettings: readonly Setting[] = [
  {
    key: procfileKey,
    flag: "procfile",
    rule: { kind: "text" },
    fallback: "Procfile",
    help: 'file with a line "NAME: COMMAND" for each program',
  },
  ...serverSettings.filter(({ key }) => addressKeys.includes(key))
    .map(onLoopback),
  ...serverSettings.filter(({ key }) => key === "cluster.data_dir"),
  {
    key: "pipelines.path",
    flag: "pipelines",
    isArgument: true,
    rule: { kind: "text" },
    help: "file or folder with pipelines to apply and to watch (default: .)",
  },
  ...logSettings,
];

function onLoopback(setting: Setting): Setting {
  const form = setting.rule.kind === "text" ? setting.rule.form : undefined;
  return {
    ...setting,
    help: setting.help.replace(/, or \S+ with tokens/, ""),
    rule: {
      kind: "text",
      form: {
        rule: 'must be on loopback, as in "127.0.0.1:7000"',
        fits: (text) =>
          !!form?.fits(text) && (text === "off" || isLocalAddress(text)),
      },
    },
  };
}
