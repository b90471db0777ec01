/** The settings of a function. With `every` or `cron` it is a source, and a connector of the router runs it. */
import type { FunctionConfig, Stage } from "../../../proto/messages/router.ts";
import { hostForm, tcpListenForm } from "../../base/address_forms.ts";
import {
  cronRule,
  hasCronForm,
  isTimeZone,
  scheduleConflict,
  type ScheduleSettings,
  timeZoneRule,
} from "../../base/schedule_forms.ts";
import { msOf } from "../../base/wire_time.ts";
import {
  functionMemoryMib,
  functionMemoryMibMax,
  functionMemoryMibMin,
  functionRateMax,
  functionTimeoutMs,
  functionTimeoutMsMax,
  ratePerSecondMin,
} from "../limits.ts";
import { configPieces } from "./config_references.ts";
import type { Faults } from "./faults.ts";
import { SettingReader } from "./setting_reader.ts";
import type {
  ConnectorSettings,
  FunctionSettings,
  NetworkSettings,
  PollOptions,
} from "./types.ts";

/** The largest settings of a function with hosts. A pipeline with more is refused. */
const functionHostsMax = 100;
const functionConcurrencyMax = 1_000;
/** The interval of a function that is a source. A pipeline with another one is refused. */
const functionEveryMsMin = 10;
const functionEveryMsMax = 7 * 24 * 3_600_000;

/** The name of the connector that runs a polling function. */
export const pollingName = "function";

/** The setting that makes the stage's function a source, if it has one. */
export function pollsBy(
  stage: Pick<Stage, "function">,
): "every" | "cron" | undefined {
  if (stage.function?.every) return "every";
  return stage.function?.cron === undefined ? undefined : "cron";
}

export function functionSettings(
  config: FunctionConfig,
  path: string,
  faults: Faults,
): FunctionSettings {
  const { code, timeout, memoryMib, secrets = {} } = config;
  const read = new SettingReader(faults);
  if (code.trim() === "") faults.add(`${path}.code`, "must not be empty", code);
  const conflict = scheduleConflict({ ...config, everyMs: msOf(config.every) });
  if (conflict) faults.addDescription(path, conflict);
  const network = networkSettings(config, path, faults);
  return {
    kind: "function",
    code,
    timeoutMs: read.timeMs(
      `${path}.timeout`,
      timeout,
      functionTimeoutMs,
      1,
      functionTimeoutMsMax,
    ),
    memoryMib: read.number(
      `${path}.memory_mib`,
      memoryMib,
      functionMemoryMib,
      functionMemoryMibMin,
      functionMemoryMibMax,
    ),
    ...network && { network },
    ...Object.keys(secrets).length > 0 && { secrets },
  };
}

/** The stage has a polling function. */
export function pollSettings(
  stage: Stage,
  path: string,
  faults: Faults,
): ConnectorSettings {
  const { concurrency } = stage.function!;
  const { code, timeoutMs, memoryMib, network, secrets } = functionSettings(
    { ...stage.function!, concurrency: 0 },
    path,
    faults,
  );
  if (concurrency) {
    const rule = `must not be set with "${
      pollsBy(stage)
    }", as pages come one at a time`;
    faults.add(`${path}.concurrency`, rule, concurrency);
  }
  const options: PollOptions = {
    code: encodeURIComponent(code.toWellFormed()),
    timeoutMs,
    memoryMib,
    network: network ?? { hosts: [], concurrency: 1, rate: 0 },
    ...scheduleSettings(stage.function!, path, faults),
    config: configPieces(stage) ?? stage.config,
    secrets,
  };
  return {
    kind: "connector",
    name: pollingName,
    role: "source",
    options: JSON.stringify(options),
  };
}

function scheduleSettings(
  { every, cron, timeZone }: FunctionConfig,
  path: string,
  faults: Faults,
): ScheduleSettings {
  if (cron !== undefined && !hasCronForm(cron)) {
    faults.add(`${path}.cron`, cronRule, cron);
  }
  if (timeZone !== undefined && !isTimeZone(timeZone)) {
    faults.add(`${path}.time_zone`, timeZoneRule, timeZone);
  }
  const everyMs = every &&
    new SettingReader(faults).timeMs(
      `${path}.every`,
      every,
      functionEveryMsMax,
      functionEveryMsMin,
      functionEveryMsMax,
    );
  return { everyMs, cron, timeZone };
}

function networkSettings(
  { hosts = [], concurrency = 0, rate = 0 }: FunctionConfig,
  path: string,
  faults: Faults,
): NetworkSettings | undefined {
  if (hosts.length === 0) {
    for (const [name, value] of Object.entries({ concurrency, rate })) {
      if (value === 0) continue;
      faults.add(`${path}.${name}`, 'must not be set without "hosts"', value);
    }
    return undefined;
  }
  if (hosts.length > functionHostsMax) {
    const rule = `must have at most ${functionHostsMax} entries`;
    faults.add(`${path}.hosts`, rule, hosts.length);
  }
  const read = new SettingReader(faults);
  return {
    hosts: hosts.map((host, at) =>
      addressOf(host, `${path}.hosts[${at}]`, faults)
    ),
    concurrency: read.count(
      `${path}.concurrency`,
      concurrency,
      1,
      functionConcurrencyMax,
    ),
    rate: read.number(
      `${path}.rate`,
      rate,
      0,
      ratePerSecondMin,
      functionRateMax,
    ),
  };
}

/** To Deno, a host without a port would mean all its ports. */
function addressOf(host: string, path: string, faults: Faults): string {
  const address = hostForm.fits(host) ? `${host}:443` : host;
  if (tcpListenForm.fits(address)) {
    const port = Number(address.split(":").at(-1));
    const { hostname } = new URL(`http://${address}`);
    // A URL turns some characters into a comma or a star, which have a meaning in a permission.
    if (port > 0 && /^[\w.:[\]-]+$/.test(hostname)) {
      return `${hostname}:${port}`;
    }
  }
  faults.add(path, 'must be "host:port", or "host" for port 443', host);
  return "";
}
