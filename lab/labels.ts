/** Docker labels by which the lab finds its containers, volumes and networks, even after a crash. */
export const LAB = "milvus-onprem.lab";
export const INDEX = `${LAB}.index`;
export const DOCKER = `${LAB}.docker`;
export const DEBIAN = `${LAB}.debian`;
export const DISK = `${LAB}.disk-mib`;
export const HOSTNAME = `${LAB}.hostname`;

export const label = (key: string, value: string | number | boolean): string[] => [
  "--label",
  `${key}=${value}`,
];

export const filterBy = (lab: string): string[] => ["--filter", `label=${LAB}=${lab}`];
