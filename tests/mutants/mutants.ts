/**
 * All planted bugs: reverted fixes, and removed guards against loss, wrong values and leaks. Jobs of
 * `.ci/run all` must catch each of them.
 */
import { addressMutants } from "./addresses.ts";
import { alertMutants } from "./alerts.ts";
import { bufferMutants } from "./buffers.ts";
import { cellMutants } from "./cells.ts";
import { certificateMutants } from "./certificates.ts";
import { serviceTlsMutants } from "./service_tls.ts";
import { clientMutants } from "./clients.ts";
import { conditionInputMutants } from "./condition_inputs.ts";
import { conditionMutants } from "./conditions.ts";
import { connectorMutants } from "./connectors.ts";
import { cornerMutants } from "./corners.ts";
import { diskMutants } from "./disks.ts";
import { ownerMutants } from "./owner.ts";
import { earlierTargetMutants } from "./earlier_targets.ts";
import { editMutants } from "./edits.ts";
import { resumeMutants } from "./resumes.ts";
import { counterMutants } from "./counters.ts";
import { handoverMutants } from "./handover.ts";
import { jsonBlockMutants } from "./json_blocks.ts";
import { keptMutants } from "./kept.ts";
import { letterMutants } from "./letters.ts";
import { spareMutants } from "./spares.ts";
import { leakMutants } from "./leaks.ts";
import { leftoverMutants } from "./leftovers.ts";
import { memberMutants } from "./members.ts";
import { mirrorMutants } from "./mirrors.ts";
import type { Mutant } from "./mutant.ts";
import { cutoverMutants } from "./cutover.ts";
import { dashboardMutants } from "./dashboard.ts";
import { dedupeMutants } from "./dedupe.ts";
import { mysqlCutoverMutants } from "./mysql_cutover.ts";
import { neighbourMutants } from "./neighbours.ts";
import { problemMutants } from "./problems.ts";
import { proxyMutants } from "./proxies.ts";
import { raftMutants } from "./raft.ts";
import { limitMutants } from "./limits.ts";
import { rateMutants } from "./rates.ts";
import { refusalMutants } from "./refusals.ts";
import { recordMutants } from "./records.ts";
import { recoveryMutants } from "./recovery.ts";
import { replicaMutants } from "./replicas.ts";
import { fileMutants } from "./files.ts";
import { groupMutants } from "./groups.ts";
import { jsonSchemaMutants } from "./json_schemas.ts";
import { answerMutants } from "./answers.ts";
import { blameMutants } from "./blame.ts";
import { secretMutants } from "./secrets.ts";
import { pullMutants } from "./pulls.ts";
import { rewindMutants } from "./rewinds.ts";
import { schedulingMutants } from "./scheduling.ts";
import { movedBranchMutants } from "./moved_branches.ts";
import { rolloutMutants } from "./rollouts.ts";
import { serviceNameMutants } from "./service_names.ts";
import { setAsideMutants } from "./set_aside.ts";
import { sharedSourceMutants } from "./shared_sources.ts";
import { skipMutants } from "./skips.ts";
import { storedFormMutants } from "./stored_forms.ts";
import { tableMutants } from "./tables.ts";
import { totalsMutants } from "./totals.ts";
import { wholeMutants } from "./whole.ts";

export const mutants: readonly Mutant[] = [
  ...raftMutants,
  ...memberMutants,
  ...recoveryMutants,
  ...diskMutants,
  ...answerMutants,
  ...secretMutants,
  ...ownerMutants,
  ...recordMutants,
  ...blameMutants,
  ...cellMutants,
  ...certificateMutants,
  ...serviceTlsMutants,
  ...clientMutants,
  ...schedulingMutants,
  ...groupMutants,
  ...replicaMutants,
  ...rateMutants,
  ...refusalMutants,
  ...handoverMutants,
  ...jsonBlockMutants,
  ...jsonSchemaMutants,
  ...keptMutants,
  ...rewindMutants,
  ...pullMutants,
  ...spareMutants,
  ...earlierTargetMutants,
  ...editMutants,
  ...rolloutMutants,
  ...serviceNameMutants,
  ...setAsideMutants,
  ...sharedSourceMutants,
  ...movedBranchMutants,
  ...neighbourMutants,
  ...leakMutants,
  ...letterMutants,
  ...limitMutants,
  ...addressMutants,
  ...leftoverMutants,
  ...alertMutants,
  ...problemMutants,
  ...proxyMutants,
  ...conditionMutants,
  ...conditionInputMutants,
  ...connectorMutants,
  ...fileMutants,
  ...mirrorMutants,
  ...cornerMutants,
  ...counterMutants,
  ...resumeMutants,
  ...storedFormMutants,
  ...tableMutants,
  ...totalsMutants,
  ...wholeMutants,
  ...cutoverMutants,
  ...mysqlCutoverMutants,
  ...dashboardMutants,
  ...dedupeMutants,
  ...bufferMutants,
  ...skipMutants,
];
