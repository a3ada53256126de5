import type { BackupSettings, S3TargetSettings, TargetSettings } from "../lib/cluster/spec";

/** Where backups are stored, and when the cluster creates them. */
export interface BackupsProps extends BackupSettings {
  /**
   * Where backups are stored. If you change it, existing backups stay where they are.
   * @default - the cluster's own bucket, which is lost with the cluster
   */
  readonly target?: BackupTargetProps;

  /**
   * Encrypt the contents of backups before they leave the peer. Names of collections and sizes stay readable.
   * @default - none besides that of the store
   */
  readonly encryption?: BackupEncryptionProps;
}

export interface BackupEncryptionProps {
  /**
   * Identities of [age](https://age-encryption.org), one per line, as `age-keygen` prints them. The first one encrypts; all of them
   * decrypt. Pass a sensitive `TerraformVariable`, and keep a copy elsewhere: without the identity, the backups can't be read.
   */
  readonly ageIdentity: string;
}

export interface RestoreFromProps {
  /** Name of the backup, or `latest` for the newest complete one. */
  readonly backup: string;

  /**
   * Restore a backup that is not encrypted, although `backups.encryption` is set: one from before you set it. Otherwise it is rejected,
   * because anyone who can write to the target could have put it there.
   * @default false
   */
  readonly allowUnencrypted?: boolean;
}

/** Set either `s3` or `directory`. */
export interface BackupTargetProps extends Omit<TargetSettings, "s3"> {
  /**
   * An object store outside the cluster.
   * @default - none
   */
  readonly s3?: S3BackupTargetProps;
}

export interface S3BackupTargetProps extends S3TargetSettings {
  /** Access key. docs/guides/backup.md has the policy with the permissions that it needs. */
  readonly accessKey: string;

  /** Secret of the access key. Pass a sensitive `TerraformVariable`: a literal would be written to cdk.tf.json. */
  readonly secretKey: string;
}
