import { readFileSync } from "node:fs";
import { env } from "node:process";

export const router = env.CONVEYOR_ROUTER ?? "http://127.0.0.1:50051";

/** Reads the file for each new call, so a new token needs no restart. */
export function tokenIn(path: string): () => string {
  return () => readFileSync(path, "utf8").trim();
}
