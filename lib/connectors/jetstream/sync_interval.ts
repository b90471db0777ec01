/**
 * Checks that NATS writes each message to disk before it confirms it. Only the monitoring port of a
 * server shows this setting.
 */
import { systemClock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { answerError, textOf } from "../shared/http/http_answer.ts";
import { HttpClient } from "../shared/http/http_client.ts";
import { natsConnectMs } from "../nats/limits.ts";
import type { BufferOptions } from "./definition.ts";

const need =
  'The buffer needs "sync_interval: always" on every NATS server, or a power failure can lose acked records (the default is two minutes)';

/** A warning, unless the monitoring ports confirm the setting. */
export async function syncWarning(
  { monitoring, tls }: BufferOptions,
): Promise<string | undefined> {
  if (monitoring.length === 0) {
    return `${need}: set "monitoring" to have this checked`;
  }
  using client = new HttpClient({ tls });
  const warnings = await Promise.all(
    monitoring.map((url) => warningsAbout(new URL("/jsz", url), client)),
  );
  const text = warnings.flat().join("; ");
  return text === "" ? undefined : `${need}: ${text}`;
}

async function warningsAbout(
  url: URL,
  client: HttpClient,
): Promise<readonly string[]> {
  try {
    const deadlineMs = systemClock.monotonicMs() + natsConnectMs;
    const answer = await client.send(url, { deadlineMs });
    if (!answer.ok) throw answerError(answer);
    const { config } = JSON.parse(textOf(answer));
    return config?.sync_always === true ? [] : [`${url.host} does not have it`];
  } catch (error) {
    return [`${url.host} cannot be checked: ${messageOf(error)}`];
  }
}
