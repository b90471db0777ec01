/** Third-party tests that are expected to fail, with the reason. */

const allowedFrame =
  "h2spec sends 16 to 20 KB whatever the settings say, and they allow 1 MiB";

export const expectedFailures: Readonly<Record<string, string>> = {
  "4.2 Sends a large size DATA frame that exceeds the SETTINGS_MAX_FRAME_SIZE":
    allowedFrame,
  "4.2 Sends a large size HEADERS frame that exceeds the SETTINGS_MAX_FRAME_SIZE":
    allowedFrame,
};
