import { routesOfControllers } from '@ringwatch/service/nest';
import 'reflect-metadata';
import { DEFAULT_LIMITS, JsonReportDecoder, SchemaTable } from '@ringwatch/metrics';
import { Fault } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { BackupController } from '../backup/backup.controller.ts';
import { ClusterController } from '../cluster/cluster.controller.ts';
import { HostsController } from '../query/hosts.controller.ts';
import { openApiDocument } from './openapi.ts';
import { RecoveryController } from '../cluster/recovery.controller.ts';
import { OtlpController } from '../ingest/otlp.controller.ts';
import { RemoteWriteController } from '../ingest/remote-write.controller.ts';
import { ReportsController } from '../ingest/reports.controller.ts';
import { SnapshotsController } from '../backup/snapshots.controller.ts';
import { StatusController } from './status.controller.ts';
import { report } from '../rest-schemas.ts';

const CONTROLLERS = [
  BackupController,
  ClusterController,
  HostsController,
  OtlpController,
  RecoveryController,
  RemoteWriteController,
  ReportsController,
  SnapshotsController,
  StatusController,
];
const VERBS = ['get', 'post', 'put', 'delete'];

test('the document lists every route', () => {
  const routes = CONTROLLERS.flatMap(routesOf);
  const { paths } = openApiDocument(routesOfControllers(CONTROLLERS)) as {
    readonly paths: Readonly<Record<string, object>>;
  };
  const documented = Object.entries(paths).flatMap(([path, item]) =>
    Object.keys(item).map((verb) => `${verb} ${path}`),
  );
  expect(documented.sort()).toEqual(routes.filter((route) => !route.endsWith('openapi.json')).sort());
});

test("the document's example report is valid", () => {
  const { shape } = report;
  const example = Object.fromEntries(
    Object.entries(shape).map(([name, field]) => [name, field.meta()?.['example']]),
  );
  expect(report.parse(example)).toEqual(example);
  const decoder = new JsonReportDecoder(new SchemaTable(10), () => DEFAULT_LIMITS);
  expect(decoder.decode(example)).not.toBeInstanceOf(Fault);
});

/** Routes of a Nest controller, as OpenAPI writes them. */
function routesOf(controller: { readonly prototype: object }): string[] {
  const base = Reflect.getMetadata('path', controller) as string;
  const { prototype } = controller;
  return Object.getOwnPropertyNames(prototype).flatMap((name) => {
    const handler = Reflect.get(prototype, name) as object;
    const method = Reflect.getMetadata('method', handler) as number | undefined;
    if (method === undefined) return [];
    return (Reflect.getMetadata('path', handler) as string[]).map((path) => {
      const whole = `/${base}/${path}`
        .replace(/\/+$/, '')
        .replaceAll(/:(\w+)/g, '{$1}')
        .replaceAll(/\/+/g, '/');
      return `${VERBS[method]} ${whole}`;
    });
  });
}
