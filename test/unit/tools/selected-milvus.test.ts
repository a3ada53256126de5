import { MILVUS_VARIABLE, selectedMilvus } from "../../../lab/selected-milvus";

afterEach(() => jest.restoreAllMocks());

function selectedBy(value: string | undefined): ReturnType<typeof selectedMilvus> {
  jest.replaceProperty(process, "env", { [MILVUS_VARIABLE]: value });
  return selectedMilvus();
}

test.each([undefined, ""])("selects nothing if the variable is %p", (value) => {
  expect(selectedBy(value)).toBeUndefined();
});

test.each([
  ["2.6.27", "milvusdb/milvus:v2.6.27"],
  ["v2.6.27", "milvusdb/milvus:v2.6.27"],
  ["mirror.example:5000/milvus:2.6.27", "mirror.example:5000/milvus:2.6.27"],
])("%s selects %s", (value, source) => {
  expect(selectedBy(value)).toEqual({ version: "v2.6.27", source });
});

test.each(["2.6", "1", "2.2.16", "milvusdb/milvus:latest", "--all-tags:v2.6.27"])("rejects %s", (value) => {
  expect(() => selectedBy(value)).toThrow(`${MILVUS_VARIABLE}="${value}" is not a supported Milvus version`);
});
