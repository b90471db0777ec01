/**
 * Measures the recipe for embeddings beside a plain loop with its best batch size. Both times include the start of the
 * programs and the loading of the model. The arguments are the batch sizes to try. Exits with 1 above the bar.
 */
import { assert } from "@std/assert";
import { print } from "../../lib/base/platform.ts";
import {
  embeddingMissing,
  EmbeddingRecipe,
} from "../fixtures/manual/embedding_recipe.ts";
import { compare, inTurn } from "./in_turn.ts";

const bar = 1.15;
const sizes = Deno.args.length > 0
  ? Deno.args.map(Number)
  : [1, 4, 8, 16, 32, 128];

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}

assert(!embeddingMissing, embeddingMissing);
using recipe = new EmbeddingRecipe();
await recipe.follow("Prepare");

function loop(size: number): Promise<number> {
  return secondsOf(() => recipe.shell.output(`python loop.py ${size}`));
}

async function pipeline(): Promise<number> {
  await recipe.shell.output("rm -f vectors.jsonl");
  const seconds = await secondsOf(() => recipe.follow("Embed"));
  recipe.assertSameVectors();
  return seconds;
}

let best = { size: 0, seconds: Infinity };
for (const size of sizes) {
  const seconds = await loop(size);
  print("stdout", `loop with batches of ${size}: ${seconds.toFixed(1)} s\n`);
  if (seconds < best.seconds) best = { size, seconds };
}
const rounds = await inTurn(1, pipeline, () => loop(best.size));
const { one, other, ratio, noise } = compare(rounds, (each) => each);
print(
  "stdout",
  `pipeline: ${one.toFixed(1)} s beside ${other.toFixed(1)} s, ` +
    `${ratio.toFixed(2)} times (bar ${bar}, noise ${noise.toFixed(2)})\n`,
);
if (ratio > bar) Deno.exitCode = 1;
