export { CERTIFICATE_FILES, Certificates } from './certificates.ts';
export {
  BACKDATE_MS,
  checkCertificates,
  type CertificateSet,
  type CertificateTexts,
} from './certificate-set.ts';
export { trustMachineCas } from './default-cas.ts';
export { hostLimitIn } from './host-limit.ts';
export {
  certifiedUntil,
  clientOptions,
  guardServer,
  memberAt,
  serverOptions,
  peerRefusal,
} from './mutual-tls.ts';
export { httpsOf, processCertificates } from './process-certificates.ts';
export { addressesIn, memberIn, ROLES, uriOf, type Role } from './tls-member.ts';
