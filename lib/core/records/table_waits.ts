// Pure
/** What the table of a healthy mirror can wait for. Any other reason can quote a row or a server. */
export const usualWaits = {
  copy: "its copy",
  turn: "its turn",
  pipeline: "the pipeline",
  changes: "earlier changes to be read",
} as const;
