/** The refusals that RouterAdmin puts into the body of a response. */
import { Code, hasCode } from "../../../base/errors.ts";
import { withRelated } from "../../../base/related.ts";

/** Converts a refusal to the text for the response body, which no limited token gets. Other errors are thrown. */
export function domainRefusal(error: unknown): string {
  if (
    !hasCode(error, Code.AlreadyExists, Code.Aborted, Code.FailedPrecondition)
  ) throw error;
  return withRelated(error.message, error.related);
}
