import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** As schema_verdicts.c, by Apache Avro. */
public class Verdicts {
    static String verdictOn(String line) {
        String[] texts = line.split("\t");
        Schema reader, writer;
        try {
            reader = new Schema.Parser().parse(texts[0]);
            writer = new Schema.Parser().parse(texts[1]);
        } catch (RuntimeException e) {
            return "invalid";
        }
        var result = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult();
        return result.getIncompatibilities().isEmpty() ? "yes" : "no";
    }

    public static void main(String[] arguments) {
        var lines = new BufferedReader(new InputStreamReader(System.in)).lines();
        System.out.println(String.join("\n", lines.map(Verdicts::verdictOn).toList()));
    }
}
