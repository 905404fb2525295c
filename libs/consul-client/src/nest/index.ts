export {
  ConsulModule,
  InjectService,
  type ConsulModuleAsyncOptions,
  type ConsulModuleOptions,
} from './consul-module.ts';
