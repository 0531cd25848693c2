/** One file of a cluster's directory, or of a node's. */
export interface PlannedFile {
  /** Relative to the directory, with slashes. */
  readonly path: string;
  readonly content: string;
  /** Readable by its owner alone. */
  readonly secret: boolean;
}

export const jsonFile = (path: string, content: object): PlannedFile => ({
  path,
  content: `${JSON.stringify(content, null, 2)}\n`,
  secret: false,
});

/** A process's configuration. The address of a database or an endpoint may hold a password. */
export const configFile = (path: string, content: object): PlannedFile => ({
  ...jsonFile(path, content),
  secret: true,
});

export const secretFile = (path: string, content: string): PlannedFile => ({
  path,
  content: `${content}\n`,
  secret: true,
});
