package starter

import "testing"

// No example has these texts. A true bill may get a few points, as false ones copy its words.
func TestBillingMail(t *testing.T) {
	const mostForTrue, leastForFalse = 2, 4
	for subject, text := range map[string]string{
		"Emissão de nota fiscal": "Prezado cliente, sua nota fiscal já pode ser consultada. Clique no botão para acessar o documento. " +
			"E-mail enviado automaticamente, não responda. Bombas Itaquara, todos os direitos reservados.",
		"Boleto disponível": "Prezado(a), o boleto da sua assinatura, de R$ 64,00, vence em 20/08. Acesse o link para efetuar o pagamento. " +
			"Caso já tenha pago, desconsidere esta mensagem automática.",
		"Su comprobante electrónico": "Estimado cliente, Lácteos Piedralta ha generado una factura a su nombre. Puede descargarla en el enlace. " +
			"No responda a este correo. Su contenido es confidencial y exclusivo para su destinatario.",
		"Pago confirmado": "Estimado usuario, registramos con éxito el pago de su plan. Para ver el recibo, ingrese a su cuenta. " +
			"Este mensaje se envió automáticamente. Todos los derechos reservados.",
		"Fattura emessa": "Gentile cliente, la tua fattura è disponibile. Clicca sul pulsante per scaricare il documento. " +
			"Non rispondere a questo messaggio automatico.",
	} {
		if got := scoreBill(t, subject, text); got > mostForTrue {
			t.Errorf("%s: %v points, want at most %v", subject, got, mostForTrue)
		}
	}
	for subject, text := range map[string]string{
		"Fatura pendente": "Prezado cliente, seu acesso será bloqueado hoje. Clique aqui e confirme imediatamente sua senha " +
			"e os dados do seu cartão para evitar a suspensão.",
		"Factura rechazada": "Estimado cliente, su cuenta será bloqueada en 24 horas. Verifique ahora su contraseña " +
			"y los datos de su tarjeta para evitar la suspensión.",
	} {
		if got := scoreBill(t, subject, text); got < leastForFalse {
			t.Errorf("%s: %v points, want at least %v", subject, got, leastForFalse)
		}
	}
}

func scoreBill(t *testing.T, subject, text string) float64 {
	return score(t, stranger, "Subject: "+subject+"\nContent-Type: text/plain; charset=utf-8\n\n"+text+"\n")
}
