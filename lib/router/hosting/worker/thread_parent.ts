/** The entry of a web Worker that passes its permissions on to the thread of a connector. */
import { startThread } from "./thread.ts";

const router = self as unknown as Worker;
router.onmessage = ({ data }) =>
  startThread(data, undefined, (reason) => router.postMessage(reason));
