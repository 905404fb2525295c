export { CERTIFICATE_FILES, Certificates, type CertificatesOptions } from './certificates.ts';
export { checkCertificates, type CertificateSet, type CertificateTexts } from './certificate-set.ts';
export { hostLimitIn } from './host-limit.ts';
export {
  certifiedUntil,
  clientOptions,
  guardServer,
  memberAt,
  serverOptions,
  peerRefusal,
  certificateRefusal,
  watchHandshakes,
  type ExpectedPeer,
} from './mutual-tls.ts';
export {
  httpsOf,
  processCertificates,
  type CertifiedProcess,
  type HttpsOptions,
} from './process-certificates.ts';
export { addressesIn, memberIn, ROLES, uriOf, type Role, type TlsMember } from './tls-member.ts';
export { strangerAt, strangerIn, type Expected } from './legacy/deprecated.ts';
