/** For ringwatch's own packages. This entry point carries no compatibility promise. */
export { ServiceRegistry, type RegisteredService } from './service/service-registry.ts';
export { reportDenial } from './service/report-denial.ts';
export { SavedAddresses, type AddressFile } from './service/saved-addresses.ts';
