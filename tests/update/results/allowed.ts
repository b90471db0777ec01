/** The results that differ from those of the last release, each with its words in the changelog. */
import type { Allowance } from "./differences.ts";

export const allowed: readonly Allowance[] = [];
