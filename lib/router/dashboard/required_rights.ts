// Pure
/** Refuses a browser that lacks a right. Each refusal has the command that logs in. */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { Session } from "./types.ts";

function loginFor(
  purpose: string,
  roles: string,
  { loginCommand, hasTokens }: Session,
): string {
  const step = `Log in with "${loginCommand}" to ${purpose}`;
  return hasTokens ? `${step}. The token needs the role ${roles}` : step;
}

export function requireViewer(session: Session): void {
  if (session.mayRead) return;
  throw new ConveyorError(
    Code.Unauthenticated,
    loginFor("see the dashboard", "viewer or operator", session),
  );
}

export function requireFileReader(session: Session): void {
  requireViewer(session);
  if (session.mayReadFiles) return;
  throw new ConveyorError(
    Code.PermissionDenied,
    loginFor("read the file of a pipeline", "viewer or operator", session),
  );
}

export function requireOperator(session: Session): void {
  requireViewer(session);
  if (session.mayOperate) return;
  const purpose = "read records, pause pipelines and change dead letters";
  throw new ConveyorError(
    Code.PermissionDenied,
    loginFor(purpose, "operator", session),
  );
}
