/** Answers a source that asks for credit outside its streams. */
import { pressureLevel } from "../acks/budget.ts";
import type { FlowContext } from "../flow_context.ts";
import type { CreditAnswer } from "./credits.ts";
import type { Source } from "./sources.ts";

export function grantCredits(
  { budget, options, ports: { clock }, isDraining }: FlowContext,
  source: Source | undefined,
  requested: number,
): CreditAnswer {
  const expiresInMs = options.creditTtlMs;
  if (source === undefined) {
    return { granted: 0, available: 0, expiresInMs, level: 0 };
  }
  const nowMs = clock.monotonicMs();
  const available = budget.recordRoom(source.account);
  const room = Math.min(available, options.creditWindowRecords) -
    source.credits.available(nowMs);
  const granted = isDraining ? 0 : Math.max(0, Math.min(requested, room));
  source.credits.grant(granted, nowMs + expiresInMs);
  const level = pressureLevel(budget.fraction(source.account), 0);
  return { granted, available, expiresInMs, level };
}
