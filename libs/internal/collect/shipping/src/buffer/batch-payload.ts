/** Decodes the payload of a version 1 buffer record, which is a protobuf `Batch`. */
import { Batch } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { fromWire, upgradeReport, type Report, type SchemaTable } from '@ringwatch/metrics';

/**
 * @param table the schemas of earlier records of the segment; new ones are added. Their keys are not
 *   validated, because version 1 allowed keys that are not canonical.
 */
export function decodeBatchPayload(payload: Buffer, table: SchemaTable): Report[] {
  const batch = Batch.decode(payload);
  const schemas = batch.schemas.map(({ hash, keys }) => table.intern({ hash: hash.toString('hex'), keys }));
  return batch.reports.map((wire) => {
    const report = fromWire(wire, schemas);
    if (report instanceof Fault) throw report;
    return upgradeReport(report);
  });
}
