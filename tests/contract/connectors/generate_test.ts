/** `generate` makes the rows from its template, so nothing is put. */
import { accept } from "../acceptance/accept.ts";
import { rowOf } from "../acceptance/rows.ts";

accept({
  connector: "generate",
  source: {
    exempt: {
      "lag": "the source has no server",
      "gap": "the source has no server",
      "applied again": "the source has no server",
      "unreadable input": "the source has no input",
      "outage": "the source has no server",
      "busy partition": "the source has one partition",
      "hidden secrets": "the source has no server",
    },
    open: (_trial, _server, { rows }) => ({
      options: { count: rows, rate: 1_000_000, template: rowOf("{{n}}") },
      put: () => Promise.resolve(),
    }),
  },
});
