/** Reports when the certificates of a process expire, in the log and as a metric. */
import { type Log, log } from "../../../base/log.ts";
import type { Metric } from "../../monitoring/sample.ts";
import { expiryNoticeMs } from "../limits.ts";
import { requireCertificates } from "../runtime/pem.ts";

export interface Expiry {
  /** What the certificate is for: "server", "client_ca". */
  readonly use: string;
  readonly atMs: number;
}

type Texts = { readonly [use: string]: string | undefined };

/**
 * A chain expires with its first certificate. A list of authorities expires with its last one,
 * because old authorities often stay in the list.
 */
export function expiriesOf(chains: Texts, authorities: Texts): Expiry[] {
  const of = (texts: Texts, pick: typeof Math.min): Expiry[] =>
    Object.entries(texts).flatMap(([use, text]) => {
      if (text === undefined) return [];
      const ends = requireCertificates(use, text)
        .map(({ validTo }) => Date.parse(validTo));
      return [{ use, atMs: pick(...ends) }];
    });
  return [...of(chains, Math.min), ...of(authorities, Math.max)];
}

export function expiresSoon(atMs: number, nowMs: number): boolean {
  return atMs - nowMs <= expiryNoticeMs;
}

export function warnOfExpiries(
  expiries: readonly Expiry[],
  nowMs: number,
  warn: Log["warn"] = log.warn,
): void {
  for (const { use, atMs } of expiries) {
    if (!expiresSoon(atMs, nowMs)) continue;
    warn(atMs < nowMs ? "Certificate expired" : "Certificate expires soon", {
      use,
      at: new Date(atMs).toISOString(),
    });
  }
}

export function expiryMetric(expiries: readonly Expiry[]): Metric {
  return {
    name: "conveyor_certificate_expiry_timestamp_seconds",
    kind: "gauge",
    help: "When a certificate of this process expires, in seconds since 1970.",
    samples: expiries.map(({ use, atMs }) => ({
      labels: { use },
      value: atMs / 1_000,
    })),
  };
}
