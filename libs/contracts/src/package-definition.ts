import type { ServiceDefinition, MethodDefinition } from '@grpc/grpc-js';
import {
  ConfigServiceService,
  ConsumerServiceService,
  DashboardServiceService,
} from './gen/ringwatch/v1/config.ts';
import {
  ImportServiceService,
  IngestServiceService,
  RoutingServiceService,
  SelfReportServiceService,
} from './gen/ringwatch/v1/ingest.ts';
import { LoadServiceService } from './gen/ringwatch/v1/load.ts';
import {
  AlertServiceService,
  DeletionServiceService,
  MonitorServiceService,
  protobufPackage,
  RetirementServiceService,
} from './gen/ringwatch/v1/monitor.ts';
import { PeerServiceService, RuleServiceService } from './gen/ringwatch/v1/peer.ts';
import { SignOutServiceService } from './gen/ringwatch/v1/sign_out.ts';
import { TargetServiceService } from './gen/ringwatch/v1/targets.ts';
import { QUERY_METHOD } from './query-method.ts';

/** The protobuf package of every service here. */
export const PACKAGE = protobufPackage;

type AnyMethod = MethodDefinition<unknown, unknown>;

/**
 * All services in the format of `@grpc/proto-loader`, for servers that take a `packageDefinition` instead of
 * a `.proto` path. It is keyed by service (`ringwatch.v1.IngestService`), then by method (`Push`).
 */
export const packageDefinition: Record<string, Record<string, AnyMethod>> = {
  [`${PACKAGE}.IngestService`]: definitionOf(IngestServiceService),
  [`${PACKAGE}.ImportService`]: definitionOf(ImportServiceService),
  [`${PACKAGE}.RoutingService`]: definitionOf(RoutingServiceService),
  [`${PACKAGE}.SelfReportService`]: definitionOf(SelfReportServiceService),
  [`${PACKAGE}.MonitorService`]: definitionOf({ ...MonitorServiceService, query: QUERY_METHOD }),
  [`${PACKAGE}.AlertService`]: definitionOf(AlertServiceService),
  [`${PACKAGE}.DeletionService`]: definitionOf(DeletionServiceService),
  [`${PACKAGE}.RetirementService`]: definitionOf(RetirementServiceService),
  [`${PACKAGE}.ConfigService`]: definitionOf(ConfigServiceService),
  [`${PACKAGE}.ConsumerService`]: definitionOf(ConsumerServiceService),
  [`${PACKAGE}.DashboardService`]: definitionOf(DashboardServiceService),
  [`${PACKAGE}.LoadService`]: definitionOf(LoadServiceService),
  [`${PACKAGE}.PeerService`]: definitionOf(PeerServiceService),
  [`${PACKAGE}.RuleService`]: definitionOf(RuleServiceService),
  [`${PACKAGE}.SignOutService`]: definitionOf(SignOutServiceService),
  [`${PACKAGE}.TargetService`]: definitionOf(TargetServiceService),
};

function definitionOf(service: ServiceDefinition): Record<string, AnyMethod> {
  return Object.fromEntries(
    Object.entries(service).map(([name, method]) => [
      `${name.charAt(0).toUpperCase()}${name.slice(1)}`,
      { ...(method as AnyMethod), originalName: name },
    ]),
  );
}
