/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { certify, closeMembers, memberOf, newAuthority } from './certified-members.ts';
export { createPinnedCertificate, type PinnedCertificate } from './pinned-certificate.ts';
