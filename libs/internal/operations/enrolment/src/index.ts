export type { HostGrant } from './join-protocol.ts';
export { packAgent } from './server/agent-package.ts';
export { ClosedEnrolment } from './server/closed-enrolment.ts';
export {
  checkJoinRole,
  Enrolment,
  JOIN_LIFETIME_MS,
  type JoinInvitation,
  type JoinSettings,
} from './server/enrolment.ts';
export { storePackage } from './server/package-files.ts';
export { enrolHost, listEnrolment, type EnrolmentListing } from './server/enrolment-rules.ts';
