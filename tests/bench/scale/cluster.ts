/** Starts a cluster of three voters and any number of learners. */
import { Pods } from "../../fixtures/routers/pods.ts";

export async function startPods(count: number): Promise<Pods> {
  const pods = new Pods(count);
  try {
    await pods.start(1, 2, 3);
    // One at a time, so that the starts leave the voters some CPU time.
    for (const { id } of pods.all.slice(3)) await pods.start(id);
    return pods;
  } catch (error) {
    await pods[Symbol.asyncDispose]();
    throw error;
  }
}
