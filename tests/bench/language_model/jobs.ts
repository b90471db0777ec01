/** Three APIs of language models, and the least time in which each can answer its prompts. */
import { factorsOf, sum } from "../models/jobs.ts";

export interface Prompt {
  readonly tokens: number;
  readonly answerMs: number;
}

export interface ApiJob {
  readonly prompts: readonly Prompt[];
  /** The quota is full at the start, and refills evenly. */
  readonly tokensPerMinute?: number;
  /** The longest time that passes, as a multiple of the least time. */
  readonly bar: number;
}

export const openRequestsMax = 16;
export const minuteMs = 60_000;

export const apiJobs: Readonly<Record<string, ApiJob>> = {
  uneven: {
    prompts: factorsOf({ rows: 800, spread: 1 }).map((factor) => ({
      tokens: 100,
      answerMs: 1_000 * factor,
    })),
    bar: 1.2,
  },
  minute: {
    prompts: Array.from({ length: 1_000 }, (_, n) => ({
      tokens: 100,
      answerMs: n % 100 === 10 ? minuteMs : 1_000,
    })),
    bar: 1.25,
  },
  tokens: {
    prompts: factorsOf({ rows: 300, spread: 1 }).map((factor) => ({
      tokens: Math.ceil(300 * factor),
      answerMs: 500 + 300 * factor,
    })),
    tokensPerMinute: 60_000,
    bar: 1.3,
  },
};

/** No caller knows which answers are slow. So the best one sends the next prompt once a place and its tokens are free. */
export function leastApiMs(job: ApiJob): number {
  const { prompts, tokensPerMinute = Infinity } = job;
  const freeMs: number[] = Array(openRequestsMax).fill(0);
  let spent = 0;
  for (const { tokens, answerMs } of prompts) {
    spent += tokens;
    const earnedMs = (spent / tokensPerMinute - 1) * minuteMs;
    const firstMs = Math.min(...freeMs);
    freeMs[freeMs.indexOf(firstMs)] = Math.max(firstMs, earnedMs) + answerMs;
  }
  return Math.max(...freeMs);
}

export function tokensOf({ prompts }: ApiJob): number {
  return sum(prompts.map((each) => each.tokens));
}

/** Each word is a token, and the first word is the number of the row. */
export function promptText({ tokens }: Prompt, n: number): string {
  return n + " früh".repeat(tokens - 1);
}
