/**
 * Stores the deployed files that the engine does not execute: forms, and files that jobs link to. Each gets a new version, or keeps the
 * latest one if nothing has changed.
 */
import type { Value } from '../../../protocol/value-types.ts';
import { digest } from '../../processing/digest.ts';
import type { Processing } from '../../processing/processing.ts';
import { skippedVersions } from '../../routing/membership.ts';
import type { FileValue, VersionedFiles } from '../../state/versioned-files.ts';
import type { FoundFile } from './read-resources.ts';

/** Whether a file is the latest version of its id, under the same name with the same bytes. */
export function isLatestVersion<V extends FileValue>(files: VersionedFiles<V>, { resource, id }: FoundFile, tenantId: string): boolean {
  const latest = files.versions.latest(tenantId, id)?.value;
  return latest !== undefined && latest.resourceName === resource.resourceName && latest.checksum === digest(resource.resource);
}

/** The latest version as the deployment shows it. */
export function latestVersion<V extends FileValue>(files: VersionedFiles<V>, { id }: FoundFile, tenantId: string) {
  const row = files.versions.latest(tenantId, id);
  if (row === undefined) throw new Error(`Expected a version of '${id}', but there is none`);
  const { resource: _, duplicate: __, ...metadata } = row.value;
  return { ...metadata, isDuplicate: true };
}

/** The metadata of the next version, without id and key, whose field names differ between forms and files. */
export function nextVersion<V extends FileValue>(
  p: Processing,
  files: VersionedFiles<V>,
  { resource, id, versionTag }: FoundFile,
  tenantId: string,
  deploymentKey: number,
) {
  return {
    version: files.nextVersion(tenantId, id) + skippedVersions(p, files.versions.latest(tenantId, id)),
    resourceName: resource.resourceName,
    checksum: digest(resource.resource),
    isDuplicate: false,
    tenantId,
    deploymentKey,
    versionTag,
  };
}

/** What the deployment says of a form. */
type FormMetadata = Value<'DEPLOYMENT'>['formMetadata'][number];

/** FORM CREATED. */
export function newForm(p: Processing, found: FoundFile, tenantId: string, deploymentKey: number): FormMetadata {
  const metadata = { formId: found.id, formKey: p.nextKey(), ...nextVersion(p, p.state.forms, found, tenantId, deploymentKey) };
  storeForm(p, metadata, found.resource.resource);
  return metadata;
}

/** Stores a form whose key and version were assigned, here or by partition 1, which takes the deployments. */
export function storeForm(p: Processing, { isDuplicate: _, ...value }: FormMetadata, bytes: Uint8Array): void {
  p.emit('FORM', 'CREATED', value.formKey, { ...value, resource: bytes });
}

/** What the deployment says of a file. */
type ResourceMetadata = Value<'DEPLOYMENT'>['resourceMetadata'][number];

/** RESOURCE CREATED. */
export function newResource(p: Processing, found: FoundFile, tenantId: string, deploymentKey: number): ResourceMetadata {
  const metadata = { resourceId: found.id, resourceKey: p.nextKey(), ...nextVersion(p, p.state.resources, found, tenantId, deploymentKey) };
  storeResource(p, metadata, found.resource.resource);
  return metadata;
}

/** Stores a file whose key and version were assigned, here or by partition 1. */
export function storeResource(p: Processing, { isDuplicate: _, ...value }: ResourceMetadata, bytes: Uint8Array): void {
  p.emit('RESOURCE', 'CREATED', value.resourceKey, { ...value, resource: bytes });
}
